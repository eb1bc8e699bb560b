// The executable. It is a module of its own so that the unit tests, which link `weft`, do not get its static runtime.
//
// Only a direct import makes the linker add the archives that the static FoundationEssentials needs.
import FoundationEssentials
import weft

@main
enum Main {
    static func main() async { await Startup.run() }
}
