package ordeal;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Two members share a topic with cooperative rebalances, one leaves, a new member resumes, and a static member rejoins. */
public final class GroupTest {
  private static final long DEADLINE_MS = 60_000;

  private static final class Member implements AutoCloseable {
    final KafkaConsumer<String, String> consumer;
    final Set<String> values = new HashSet<>();

    Member(String bootstrap, String topic, String group, Map<String, Object> more) {
      Map<String, Object> config = new java.util.HashMap<>(Map.of("bootstrap.servers", bootstrap, "group.id", group, "enable.auto.commit", false,
          "auto.offset.reset", "earliest", "session.timeout.ms", 10_000, "heartbeat.interval.ms", 500));
      config.putAll(more);
      consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
      consumer.subscribe(List.of(topic));
    }

    void poll() {
      for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) values.add(record.value());
    }

    @Override
    public void close() {
      consumer.close();
    }
  }

  public static void main(String[] arguments) throws Exception {
    String bootstrap = arguments[0], topic = arguments[1];
    int records = Integer.parseInt(arguments[2]);
    Map<String, Object> cooperative =
        Map.of("partition.assignment.strategy", "org.apache.kafka.clients.consumer.CooperativeStickyAssignor");
    try (Member one = new Member(bootstrap, topic, "java", cooperative)) {
      until("the first member reads everything", () -> one.values.size() == records, one);
      one.consumer.commitSync();
      Member two = new Member(bootstrap, topic, "java", cooperative);
      until("each has two", () -> one.consumer.assignment().size() == 2 && two.consumer.assignment().size() == 2, one, two);
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
        ConsumerGroupDescription group = admin.describeConsumerGroups(List.of("java")).all().get().get("java");
        require(group.groupState() == GroupState.STABLE && group.members().size() == 2, "described as " + group);
      }
      two.close();
      until("the first member has everything again", () -> one.consumer.assignment().size() == 4, one);
      require(one.values.size() == records, "something was read that was not written");
    }
    resume(bootstrap, topic);
    stay(bootstrap, topic);
    System.out.println("shared, handed over, resumed");
  }

  private static void resume(String bootstrap, String topic) {
    try (Member later = new Member(bootstrap, topic, "java", Map.of())) {
      until("the successor has everything", () -> later.consumer.assignment().size() == 4, later);
      for (TopicPartition partition : later.consumer.assignment()) {
        long position = later.consumer.position(partition), end = later.consumer.endOffsets(Set.of(partition)).get(partition);
        require(position == end, partition + " resumed at " + position + " of " + end);
      }
      require(later.values.isEmpty(), later.values.size() + " read again");
    }
  }

  /** A static member that is closed and rejoins gets its previous assignment, in the same generation. */
  private static void stay(String bootstrap, String topic) {
    Map<String, Object> name = Map.of("group.instance.id", "java-1");
    int generation;
    try (Member first = new Member(bootstrap, topic, "java-static", name)) {
      until("the static member has everything", () -> first.consumer.assignment().size() == 4, first);
      generation = first.consumer.groupMetadata().generationId();
    }
    try (Member again = new Member(bootstrap, topic, "java-static", name)) {
      until("the static member has everything again", () -> again.consumer.assignment().size() == 4, again);
      int now = again.consumer.groupMetadata().generationId();
      require(now == generation, "generation " + now + " after " + generation);
    }
  }

  private static void until(String what, BooleanSupplier reached, Member... members) {
    long deadline = System.currentTimeMillis() + DEADLINE_MS;
    while (!reached.getAsBoolean()) {
      require(System.currentTimeMillis() < deadline, "not in time: " + what);
      for (Member member : members) member.poll();
    }
  }

  private static void require(boolean right, String why) {
    if (right) return;
    System.err.println(why);
    System.exit(1);
  }
}
