package ordeal.junit;

import java.time.Duration;
import java.util.Map;

/** A fault is in effect from its creation until it is closed. */
public final class Fault implements AutoCloseable {
  private final Control control;
  private final String route;

  Fault(Control control, long id) {
    this.control = control;
    this.route = "faults/" + id + "/";
  }

  /** Returns the number of requests that it has affected. */
  public long fired() {
    return (Long) control.call(route + "state", Map.of()).get("fired");
  }

  /** Waits up to 30 s until it has fired, and otherwise throws an AssertionError. */
  public Fault await() {
    control.call(route + "wait", Map.of());
    return this;
  }

  public Fault await(int count, Duration timeout) {
    control.call(route + "wait", Map.of("count", count, "timeout", timeout.toNanos() / 1e9));
    return this;
  }

  /** Heals the fault and releases what it holds. Throws an AssertionError if it has never fired. */
  @Override
  public void close() {
    control.call(route + "end", Map.of());
  }
}
