package ordeal.junit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.testcontainers.containers.ContainerLaunchException;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;

/**
 * Runs the cluster in Ordeal's image. The nodes advertise their ports before Docker could assign any, so these are chosen here.
 * They are published only on loopback, because the control API has no authentication.
 */
final class ContainerRunner implements Runner {
  private static final int NODES_MAX = 7;
  private static final int PORTS = NODES_MAX + 1; // the last is that of the control API
  private static final int ATTEMPTS = 100;
  private static final String LOOPBACK = "127.0.0.1";

  private final GenericContainer<?> container;
  private final int firstPort = freePorts();
  private final int nodes;

  ContainerRunner(String image, Options options) {
    nodes = options.nodes;
    List<String> command = new ArrayList<>(List.of("--nodes=" + nodes, "--port=" + firstPort, "--advertise=" + LOOPBACK));
    command.add("--control=0.0.0.0:" + (firstPort + NODES_MAX));
    options.topics.forEach((name, count) -> command.add("--topic=" + name + (count == Options.DEFAULT_PARTITIONS ? "" : ":" + count)));
    options.settings.forEach((key, value) -> command.add("--set=" + key + "=" + value));
    container = new GenericContainer<>(image);
    container.setPortBindings(ports(PORTS).mapToObj(port -> LOOPBACK + ":" + port + ":" + port).collect(Collectors.toList()));
    container.setCommand(command.toArray(String[]::new));
    container.setWaitStrategy(Wait.forLogMessage("control http.*\\n", 1).withStartupTimeout(Duration.ofMinutes(2)));
    StringBuffer output = new StringBuffer();
    container.withLogConsumer(frame -> output.append(frame.getUtf8String()));
    try {
      container.start();
    } catch (ContainerLaunchException error) {
      throw new IllegalStateException("the image " + image + " did not start:\n" + output, error);
    }
  }

  @Override
  public String controlUrl() {
    return "http://" + LOOPBACK + ":" + (firstPort + NODES_MAX);
  }

  @Override
  public String bootstrapServers() {
    return ports(nodes).mapToObj(port -> LOOPBACK + ":" + port).collect(Collectors.joining(","));
  }

  @Override
  public void close() {
    container.stop();
  }

  private IntStream ports(int count) {
    return IntStream.range(firstPort, firstPort + count);
  }

  /** Returns the first of consecutive free ports, below those that the system assigns by itself. */
  private static int freePorts() {
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      int first = ThreadLocalRandom.current().nextInt(20_000, 32_000);
      if (IntStream.range(first, first + PORTS).allMatch(ContainerRunner::isFree)) {
        return first;
      }
    }
    throw new IllegalStateException("there are no " + PORTS + " consecutive free ports");
  }

  private static boolean isFree(int port) {
    try (var socket = new ServerSocket(port, 1, InetAddress.getByName(LOOPBACK))) {
      return socket.isBound();
    } catch (IOException inUse) {
      return false;
    }
  }
}
