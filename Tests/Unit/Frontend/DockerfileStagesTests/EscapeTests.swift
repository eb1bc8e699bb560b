// Escaped quotes, on which werf's digests fail: the image is BuildKit's, and werf's digests stay where it has one.
import DockerfileStages
import Images
import Stages
import Testing

@Suite struct `Escaped quotes` {
    /// `^` stands for the escape character.
    private func dockerfile(_ text: String, _ escape: String) -> String {
        "# escape=^\n\(text)\n".replacing("^", with: escape)
    }

    private func words(_ text: String) throws -> [DigestWord] {
        try UnstagedDigest.rule(recipe(dockerfile(text, "`")), names: FixedNames()).inputs.flatMap(\.words)
    }

    @Test(arguments: ["`", "\\"], [false, true])
    func `are one character of a value`(_ escape: String, _ staged: Bool) throws {
        let text = """
            ARG GLOBAL="g^"h"
            FROM base AS first
            ARG GLOBAL
            ARG LOCAL=it^'s
            ENV QUOTE="e^"f" LITERAL="^${UNSET:?}"
            ONBUILD LABEL later="l^"m"
            LABEL x="a^"b" "k^"ey"="$GLOBAL $LOCAL $QUOTE"
            WORKDIR "/w^"d"
            VOLUME /v^"ol
            COPY a^"b /to^'x/
            USER "u^"ser"
            """
        let image = try lower(recipe(dockerfile(text, escape), staged: staged))
        let config = image.config()
        #expect(config.labels == ["x": "a\"b", "k\"ey": "g\"h it's e\"f"])
        #expect(config.environment["QUOTE"] == "e\"f")
        #expect(config.environment["LITERAL"] == "${UNSET:?}")
        #expect(config.workingDirectory == "/w\"d")
        #expect(config.user == "u\"ser")
        #expect(image.copies().map(\.destination) == ["/to'x"])
    }

    @Test(arguments: ["`", "\\"], [false, true])
    func `close no quote`(_ escape: String, _ staged: Bool) {
        let message = refusal(dockerfile("FROM base\nLABEL x=\"a^\"b", escape), staged: staged)
        #expect(message.hasPrefix("Dockerfile:3") && message.contains("matching double quote"), "\(message)")
    }

    @Test func `are read with the file's escape character only where werf fails`() throws {
        #expect(try words(#"FROM base\#nLABEL x="a^"b""#) == [.text("base"), .text("LABEL x=a\"b")])
        #expect(try words(#"FROM base\#nLABEL x="a^"b^"c""#) == [.text("base"), .text("LABEL x=a`b`c")])
        #expect(try words(#"FROM base\#nENV D=c:\new"#) == [.text("base"), .text("ENV D=c:new")])
    }
}
