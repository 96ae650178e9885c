package ordeal.junit;

import java.util.HashMap;
import java.util.Map;

/** Selects the requests that a fault affects: {@code Requests.of("Produce").topic("bills").times(2)}. It is immutable. */
public final class Requests {
  private final Map<String, Object> arguments;

  private Requests(Map<String, Object> arguments) {
    this.arguments = arguments;
  }

  /** Takes a name such as "OffsetCommit" or "OFFSET_COMMIT". */
  public static Requests of(String api) {
    return new Requests(Map.of("api", api));
  }

  /** Takes a constant of Kafka's {@code ApiKeys}. */
  public static Requests of(Enum<?> api) {
    return of(api.name());
  }

  public Requests topic(String name) {
    return with("topic", name);
  }

  public Requests partition(int number) {
    return with("partition", number);
  }

  public Requests group(String id) {
    return with("group", id);
  }

  public Requests transactionalId(String id) {
    return with("transactional_id", id);
  }

  public Requests client(String id) {
    return with("client", id);
  }

  /** Affects this many requests instead of one. */
  public Requests times(int count) {
    return with("times", count);
  }

  /** Affects every request until the fault ends. */
  public Requests always() {
    return with("times", null);
  }

  /** Lets the broker handle the request first, so that the fault affects its response. */
  public Requests applied() {
    return with("applied", true);
  }

  Requests with(String name, Object value) {
    Map<String, Object> copy = new HashMap<>(arguments);
    copy.put(name, value);
    return new Requests(copy);
  }

  Map<String, Object> arguments() {
    return arguments;
  }
}
