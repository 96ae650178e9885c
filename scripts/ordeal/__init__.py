"""The command line of Ordeal, and the same for Python (docs/reference/python.md): builds, starts, waits and renders.

It holds no broker logic, injects no fault itself and computes no statistic over operations: the nemesis acts, the
checker judges and aggregates, and this package puts them together and shows what they said.
"""

from ordeal import _moved

_moved.install()

__version__ = "0.4.0"  # CMakeLists.txt and pyproject.toml read this line
__all__ = ["Broker", "Fault", "FaultNotFired", "OrdealError", "Property", "Verdict", "World", "check", "command", "read", "run", "sim"]

TYPE_CHECKING = False  # the command line needs neither these nor `typing`
if TYPE_CHECKING:
    from ordeal.api import Broker, Fault, FaultNotFired, OrdealError, Property, Verdict, World, check, command, read, run, sim
else:

    def __getattr__(name):
        if name not in __all__:
            raise AttributeError(f"module 'ordeal' has no attribute '{name}'")
        from ordeal import api

        return getattr(api, name)
