// Upper and lower case as Go maps them: one scalar to one scalar, so ß stays ß.

extension Unicode.Scalar {
    var goUpper: Unicode.Scalar {
        guard isASCII else { return alone(properties.uppercaseMapping) }
        return ("a"..."z").contains(self) ? Unicode.Scalar(UInt8(value) - 32) : self
    }

    var goLower: Unicode.Scalar {
        guard isASCII else { return alone(properties.lowercaseMapping) }
        return ("A"..."Z").contains(self) ? Unicode.Scalar(UInt8(value) + 32) : self
    }

    var goTitle: Unicode.Scalar {
        isASCII ? goUpper : alone(properties.titlecaseMapping)
    }

    /// A mapping to several scalars is none that Go knows.
    private func alone(_ mapping: String) -> Unicode.Scalar {
        let scalars = mapping.unicodeScalars
        return scalars.count == 1 ? scalars.first ?? self : self
    }
}

extension String {
    func mappingScalars(_ change: (Unicode.Scalar) -> Unicode.Scalar) -> String {
        var view = String.UnicodeScalarView()
        for scalar in unicodeScalars { view.append(change(scalar)) }
        return String(view)
    }
}
