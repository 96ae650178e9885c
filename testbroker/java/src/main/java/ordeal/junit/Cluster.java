package ordeal.junit;

import java.time.Duration;
import java.util.Map;

/**
 * A running cluster with its faults. Nodes are numbered from 1. It is thread-safe, and it ends with the JVM at the latest.
 *
 * <p>A fault that cannot be injected throws an IllegalArgumentException, and a cluster that does not respond an IllegalStateException.
 */
public final class Cluster implements AutoCloseable {
  private final Runner runner;
  private final Control control;
  private volatile String bootstrapServers;
  private boolean isClosed;

  Cluster(Runner runner) {
    this.runner = runner;
    control = new Control(runner.controlUrl());
    bootstrapServers = runner.bootstrapServers();
  }

  public String bootstrapServers() {
    return bootstrapServers;
  }

  /** An existing topic with the same number of partitions is left unchanged. */
  public void createTopic(String name, int partitions) {
    control.call("create_topics", Map.of("topics", Map.of(name, partitions)));
  }

  /** Returns an error, such as "REBALANCE_IN_PROGRESS", to the next request of this API. */
  public Fault fail(String api, String error) {
    return fail(Requests.of(api), error);
  }

  /** Takes constants of Kafka's {@code ApiKeys} and {@code Errors}. */
  public Fault fail(Enum<?> api, Enum<?> error) {
    return fail(Requests.of(api), error.name());
  }

  public Fault fail(Requests requests, String error) {
    return begin("fail", requests.with("error", error).arguments());
  }

  public Fault loseResponse(String api) {
    return loseResponse(Requests.of(api));
  }

  /** Applies the request, and resets the connection instead of responding. */
  public Fault loseResponse(Requests requests) {
    return begin("lose_response", requests.arguments());
  }

  public Fault hold(String api) {
    return hold(Requests.of(api));
  }

  /** Holds the request until the fault ends. It then arrives even if its client has gone. */
  public Fault hold(Requests requests) {
    return begin("hold", requests.arguments());
  }

  public Fault drop(String api) {
    return drop(Requests.of(api));
  }

  /** Holds the request until the fault ends, and then resets its connection instead of delivering it. */
  public Fault drop(Requests requests) {
    return begin("drop", requests.arguments());
  }

  public Fault delay(String api, Duration time) {
    return delay(Requests.of(api), time);
  }

  /** Holds the request for this time, or until the fault ends. */
  public Fault delay(Requests requests, Duration time) {
    return begin("delay", requests.with("seconds", time.toNanos() / 1e9).arguments());
  }

  public Fault expect(String api) {
    return expect(Requests.of(api));
  }

  /** Changes nothing, and fires for each request that has succeeded. */
  public Fault expect(Requests requests) {
    return begin("expect", requests.arguments());
  }

  /** Sends SIGKILL. The end of the fault restarts the node. */
  public Fault kill(int node) {
    return begin("kill", Map.of("node", node));
  }

  /** Sends SIGSTOP. The end of the fault resumes the node. */
  public Fault pause(int node) {
    return begin("pause", Map.of("node", node));
  }

  /** Drops the messages between this node and the others. Clients still reach it. */
  public Fault isolate(int node) {
    return begin("isolate", Map.of("node", node));
  }

  /** Kills the node if it is running, and starts it with the same ports and data. */
  public void restart(int node) {
    control.call("restart", Map.of("node", node));
  }

  public void resume(int node) {
    control.call("resume", Map.of("node", node));
  }

  /** Starts another node, which gets replicas of the topics that are created later, and returns it. */
  public int addNode() {
    int node = nodeFrom("add_node", Map.of());
    bootstrapServers = (String) control.call("cluster", Map.of()).get("bootstrap");
    return node;
  }

  /** Ends every fault, whether it has fired or not. */
  public void heal() {
    control.call("heal", Map.of());
  }

  /** Waits for a leader that is neither down, paused nor isolated. */
  public int leader(String topic, int partition) {
    return nodeFrom("leader", Map.of("topic", topic, "partition", partition));
  }

  /** Elects another replica, and returns its node. */
  public int moveLeader(String topic, int partition) {
    return nodeFrom("move_leader", Map.of("topic", topic, "partition", partition));
  }

  public int moveLeader(String topic, int partition, int to) {
    return nodeFrom("move_leader", Map.of("topic", topic, "partition", partition, "to", to));
  }

  public int coordinator(String group) {
    return nodeFrom("coordinator", Map.of("group", group));
  }

  public int moveCoordinator(String group) {
    return nodeFrom("move_coordinator", Map.of("group", group));
  }

  public int transactionCoordinator(String transactionalId) {
    return nodeFrom("coordinator", Map.of("transactional_id", transactionalId));
  }

  public int moveTransactionCoordinator(String transactionalId) {
    return nodeFrom("move_coordinator", Map.of("transactional_id", transactionalId));
  }

  /** A member joins and leaves a classic group. With the consumer protocol, the members are removed and have to rejoin. */
  public void rebalance(String group) {
    control.call("rebalance", Map.of("group", group));
  }

  /** Acts as a new instance of the producer, which aborts its open transaction. */
  public void fence(String transactionalId) {
    control.call("fence", Map.of("transactional_id", transactionalId));
  }

  /** Stops the nodes and deletes their data. Throws an IllegalStateException if a node has crashed. */
  @Override
  public synchronized void close() {
    if (isClosed) {
      return;
    }
    isClosed = true;
    try (runner) {
      Object failure = control.call("cluster", Map.of()).get("failure");
      if (failure != null) {
        Control.checked(failure);
      }
    }
  }

  private Fault begin(String route, Map<String, Object> arguments) {
    Map<?, ?> fault = control.call(route, arguments);
    if (fault.containsKey("warning")) {
      System.getLogger(Cluster.class.getName()).log(System.Logger.Level.WARNING, fault.get("warning"));
    }
    return new Fault(control, (Long) fault.get("id"));
  }

  private int nodeFrom(String route, Map<String, Object> arguments) {
    return ((Long) control.call(route, arguments).get("node")).intValue();
  }
}
