"""The entry of the host's Python inside a stage: runs the play, or one module of it."""
import os
import sys

RUNNER = os.path.dirname(__file__)
sys.path += [RUNNER, os.path.dirname(RUNNER) + '/packages']


def main() -> None:
    import isolation
    isolation.apply()
    if sys.argv[1:] == ['--play']:
        import play
        play.run()
    else:
        import module
        module.run(sys.argv[1:])


main()
