"""One client and the thread that uses it, so that one that is stuck keeps nobody else waiting."""

import queue
import threading

from speech import say


class Stuck(Exception):
    """A call of the library did not come back in time."""


class Host(threading.Thread):
    """Commands are performed in their order; idle() runs between them."""

    idle_s = None

    def __init__(self, number: int):
        super().__init__(daemon=True)
        self.number = number
        self.commands: queue.Queue = queue.Queue()
        self.closing = False  # a close has arrived: what waits before it need not be tried any more

    def accept(self, command: dict) -> None:
        self.closing |= command["cmd"] == "close"
        self.commands.put(command)

    def run(self) -> None:
        what = "idle"
        while what != "close":
            try:
                command = self.commands.get(timeout=self.idle_s)
            except queue.Empty:
                command = {"cmd": "idle"}
            what = command["cmd"]
            try:
                if what == "idle":
                    self.idle()
                elif what == "close":
                    self.crash() if command.get("crash") else self.close(command.get("timeout_ms", 0) / 1000)
                    say("closed", id=self.number)
                else:
                    self.perform(command)
            except Exception as error:  # whatever it is, the harness must hear of it
                say("error", id=self.number, cmd=what, text=f"{type(error).__name__}: {error}")
        self.release()

    def idle(self) -> None:
        pass

    def within(self, limit_s: float, call, *arguments):
        """Makes a call on a thread that can be left behind: while coordinators die, librdkafka now and then does not return from one."""
        ended: queue.SimpleQueue = queue.SimpleQueue()

        def run() -> None:
            try:
                ended.put((call(*arguments), None))
            except Exception as error:
                ended.put((None, error))

        threading.Thread(target=run, daemon=True).start()
        try:
            result, error = ended.get(timeout=limit_s)
        except queue.Empty:
            name = getattr(call, "func", call).__name__  # of what a partial calls
            raise Stuck(f"the client did not return from {name} within {limit_s:g} s") from None
        if error is not None:
            raise error
        return result

    def release(self) -> None:
        """Drops the client, here and now: that may take as long as a broker does not answer, and left to the garbage collector it would
        hold up whichever thread that runs on."""

    def crash(self) -> None:
        """Ends the client without telling anybody; by default as quickly as it can."""
        self.close(0)
