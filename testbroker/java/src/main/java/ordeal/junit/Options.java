package ordeal.junit;

import java.util.LinkedHashMap;
import java.util.Map;

/** Describes a cluster that a test starts itself: {@code new Options().nodes(3).topic("orders", 6).start()}. */
public final class Options {
  static final int DEFAULT_PARTITIONS = -1;

  int nodes = 1;
  final Map<String, Integer> topics = new LinkedHashMap<>();
  final Map<String, String> settings = new LinkedHashMap<>();

  static Options of(OrdealCluster annotation) {
    Options options = new Options().nodes(annotation.nodes());
    for (String topic : annotation.topics()) {
      if (!topic.matches("[^:]+(:\\d{1,9})?")) {
        throw new IllegalArgumentException("@OrdealCluster: the topic \"" + topic + "\" is not NAME or NAME:PARTITIONS");
      }
      String[] parts = topic.split(":");
      options.topic(parts[0], parts.length == 1 ? DEFAULT_PARTITIONS : Integer.parseInt(parts[1]));
    }
    for (String setting : annotation.settings()) {
      String[] parts = setting.split("=", 2);
      if (parts.length == 1) {
        throw new IllegalArgumentException("@OrdealCluster: the setting \"" + setting + "\" is not KEY=VALUE");
      }
      options.setting(parts[0], parts[1]);
    }
    return annotation.kafka().isEmpty() ? options : options.kafka(annotation.kafka());
  }

  public Options nodes(int count) {
    nodes = count;
    return this;
  }

  public Options topic(String name, int partitions) {
    topics.put(name, partitions);
    return this;
  }

  public Options setting(String key, Object value) {
    settings.put(key, String.valueOf(value));
    return this;
  }

  /** Offers only the API versions and features of a release of Apache Kafka, such as "3.4". Its bugs are not imitated. */
  public Options kafka(String release) {
    return setting("ordeal.kafka.release", release);
  }

  /** Returns when every node serves and every topic has its leaders. */
  public Cluster start() {
    return new Cluster(Runner.start(this));
  }
}
