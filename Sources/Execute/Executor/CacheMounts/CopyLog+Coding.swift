// Encodes the log of a copy in the notation of `CacheMountRecord`.
import Digests
import Mirroring
import Stages
import Wire

extension CacheMountCopies.Entry {
    /// It begins with the jobs that have overwritten writes. Then come two numbers for each of the entry's writes and
    /// missing writes: the checkpoint after it, and the position of such a job from 1. Both are 0 for none.
    var encodedLog: [UInt8] {
        var bytes: [UInt8] = []
        let jobs = Set(copy.overwritten.values).sorted()
        let positions = Dictionary(uniqueKeysWithValues: zip(jobs, UInt64(1)...))
        bytes.append(list: jobs) { $0 += $1.rawBytes }
        for write in copy.writes + copy.missing {
            bytes.append(signed: log.ends[write] ?? 0)
            bytes.append(varint: copy.overwritten[write].flatMap { positions[$0] } ?? 0)
        }
        bytes.append(signed: log.checkpoint)
        bytes.append(list: [log.newest].compactMap(\.self)) { $0.append(varint: $1.zigzag) }
        bytes.append(list: log.users) { bytes, user in
            bytes += user.id.rawBytes + user.job.encoded + [user.flags.rawValue]
            for hash in [user.work.command, user.work.recipe, user.work.sources] { bytes.append(varint: hash) }
            bytes.append(signed: user.startedAt)
        }
        bytes.append(list: log.commands) { bytes, command in
            for hash in [command.hash, command.version] { bytes.append(varint: hash) }
            bytes.append(signed: command.score)
            // The format has an unused byte here.
            bytes.append(0)
        }
        bytes.append(list: log.images) { $0 += $1.rawBytes }
        bytes.append(list: log.dependencies) { $0 += $1.image.rawBytes + $1.write.rawBytes }
        bytes.append(list: [log.reservation].compactMap(\.self)) { bytes, reservation in
            bytes += reservation.job.encoded
            bytes.append(signed: reservation.until)
        }
        return bytes
    }

    mutating func readLog(_ bytes: [UInt8]) throws {
        var reader = ByteReader(bytes[...], varints: .canonical)
        let jobs = try reader.list { try $0.digest() }
        for write in copy.writes + copy.missing {
            if case let end = try reader.signed(), end > 0 { log.ends[write] = end }
            if case let position = try reader.number() as Int, position > 0 {
                copy.noteOverwritten(write, by: jobs.dropFirst(position - 1).first)
            }
        }
        log.checkpoint = max(try reader.signed(), 0)
        log.newest = try reader.list { Int64(zigzag: try $0.varint()) }.first
        log.users = try reader.list { reader in
            let id = try reader.digest()
            let job = try CacheMountJob(from: &reader)
            let flags = try reader.byte()
            var work = CopyUser.Work()
            work.command = try reader.varint()
            work.recipe = try reader.varint()
            work.sources = try reader.varint()
            return CopyUser(
                id: id, job: job, work: work, flags: CopyUser.Flags(rawValue: flags), startedAt: try reader.signed())
        }
        log.commands = try reader.list { reader in
            let command = CopyLog.Command(
                hash: try reader.varint(), version: try reader.varint(), score: try reader.signed())
            _ = try reader.byte()
            return command
        }
        log.images = try reader.list { try $0.digest() }
        log.dependencies = try reader.list { CopyLog.Dependency(image: try $0.digest(), write: try $0.digest()) }
        log.reservation = try reader.list {
            CopyLog.Reservation(job: try CacheMountJob(from: &$0), until: try $0.signed())
        }
        .first
    }
}

extension CacheMountJob {
    fileprivate var encoded: [UInt8] {
        var bytes = build.rawBytes + image.rawBytes
        bytes.append(lengthPrefixed: platform.utf8)
        bytes += owner.rawBytes
        return bytes + [hasReaders ? 1 : 0, protection.rawValue]
    }

    fileprivate init(from reader: inout ByteReader) throws {
        self.init(
            build: try reader.digest(), image: try reader.digest(),
            platform: String(decoding: try reader.bytes(), as: UTF8.self))
        owner = try reader.digest()
        hasReaders = try reader.byte() == 1
        protection = Protection(rawValue: try reader.byte()) ?? .image
    }
}
