"""`python -m ordeal`. Python's own exit code for an error that nobody caught is 1, which here means that a promise was broken: so
everything is caught, and ends as what it is, a failure of the harness."""

import os
import sys

HARNESS, INTERRUPTED = 3, 130  # as in errors.py, which may be what cannot be imported


def ended(argv):
    """The exit code of a command, once all that it printed is out."""
    try:
        from ordeal.cli import main

        code = main(argv)
        sys.stdout.flush()
        return code
    except KeyboardInterrupt:  # before or after the command, which ends itself in order
        return INTERRUPTED
    except SystemExit as asked:  # argparse: help, or bad usage
        return asked.code if isinstance(asked.code, int) else HARNESS if asked.code else 0
    except BaseException as error:
        if not isinstance(error, BrokenPipeError):  # nobody reads any more: `./ordeal ... | head`
            import traceback

            message = f"ordeal: internal error in the harness, not a finding about the cluster: {type(error).__name__}: {error}"
            # ordeal.printable may be what cannot be imported, so repr() escapes the control characters here.
            for line in (*traceback.format_exc().splitlines(), message):
                print(line if line.isprintable() else repr(line), file=sys.stderr)
        _forget_output()
        return HARNESS


def _forget_output():
    """Python flushes once more when it ends, and has an exit code of its own for when that fails, too."""
    try:
        sys.stdout.flush()
    except (OSError, ValueError, AttributeError):
        os.dup2(os.open(os.devnull, os.O_WRONLY), 1)


def console():
    """The installed command. Like the launcher, it accepts --yes anywhere."""
    if "--yes" in sys.argv:
        os.environ["ORDEAL_YES"] = "1"
    sys.argv = [word for word in sys.argv if word != "--yes"]
    return ended(sys.argv[1:])


if __name__ == "__main__":
    sys.exit(ended(sys.argv[1:]))
