package ordeal;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Tests transactions with the Java clients. Exits 1 with the reason on failure. */
public final class TransactionTest {
  private static final long DEADLINE_MS = 60_000;
  private static String bootstrap;
  private static String topic;

  public static void main(String[] arguments) throws Exception {
    bootstrap = arguments[0];
    topic = arguments[1];
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      admin.createTopics(List.of(new NewTopic(topic, 2, (short) 3), new NewTopic(topic + "-sink", 2, (short) 3))).all().get();
      commitAndAbort(admin);
      fence();
      moveOffsets(admin);
      abortByHand(admin);
    }
    System.out.println("all as it should be");
  }

  private static KafkaProducer<String, String> producer(String id) {
    KafkaProducer<String, String> made = new KafkaProducer<>(
        Map.of("bootstrap.servers", bootstrap, "transactional.id", id, "transaction.timeout.ms", 60_000, "max.block.ms", 40_000),
        new StringSerializer(), new StringSerializer());
    made.initTransactions();
    return made;
  }

  private static KafkaConsumer<String, String> consumer(String group, boolean committed) {
    return new KafkaConsumer<>(Map.of("bootstrap.servers", bootstrap, "group.id", group, "enable.auto.commit", false, "auto.offset.reset",
        "earliest", "isolation.level", committed ? "read_committed" : "read_uncommitted"), new StringDeserializer(), new StringDeserializer());
  }

  private static void send(KafkaProducer<String, String> producer, String to, Collection<String> values) {
    int i = 0;
    for (String value : values) producer.send(new ProducerRecord<>(to, i++ % 2, null, value));
    producer.flush();
  }

  private static TreeSet<String> read(String from, boolean committed) {
    TreeSet<String> values = new TreeSet<>();
    try (KafkaConsumer<String, String> consumer = consumer("reader", committed)) {
      List<TopicPartition> partitions = List.of(new TopicPartition(from, 0), new TopicPartition(from, 1));
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      long deadline = System.currentTimeMillis() + DEADLINE_MS;
      while (partitions.stream().anyMatch(p -> consumer.position(p) < ends.get(p))) {
        require(System.currentTimeMillis() < deadline, "reading " + from + " up to " + ends + " got " + values);
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
          require(values.add(record.value()), record.value() + " was read twice");
        }
      }
    }
    return values;
  }

  private static void sees(String from, Collection<String> wanted) throws InterruptedException {
    long deadline = System.currentTimeMillis() + DEADLINE_MS;
    TreeSet<String> seen = read(from, true);
    while (!seen.equals(new TreeSet<>(wanted))) {
      require(System.currentTimeMillis() < deadline, from + " is read as " + seen + ", not " + wanted);
      Thread.sleep(100);
      seen = read(from, true);
    }
  }

  private static void commitAndAbort(Admin admin) throws Exception {
    List<String> committedValues = new ArrayList<>();
    try (KafkaProducer<String, String> producer = producer(topic + "-plain")) {
      for (int i = 0; i < 20; i++) {
        List<String> values = List.of("a" + i, "b" + i, "c" + i);
        producer.beginTransaction();
        send(producer, topic, values);
        if (i == 0) require(read(topic, true).isEmpty(), "an open transaction is read");
        if (i % 2 == 0) {
          producer.commitTransaction();
          committedValues.addAll(values);
        } else {
          producer.abortTransaction();
        }
      }
      int epoch = admin.describeTransactions(List.of(topic + "-plain")).description(topic + "-plain").get().producerEpoch();
      require(epoch >= 20, "20 transactions ended at epoch " + epoch + ": not each had its own (transaction version 2)");
      producer.beginTransaction();
      producer.abortTransaction();  // an empty transaction
      producer.beginTransaction();
      producer.commitTransaction();
    }
    sees(topic, committedValues);
    require(read(topic, false).size() == 60, "uncommitted readers see all 60 values");
  }

  private static void fence() {
    try (KafkaProducer<String, String> old = producer(topic + "-fence")) {
      old.beginTransaction();
      send(old, topic, List.of("from the old one"));
      try (KafkaProducer<String, String> next = producer(topic + "-fence")) {
        next.beginTransaction();
        next.commitTransaction();
      }
      try {
        old.commitTransaction();
        require(false, "a fenced producer committed");
      } catch (KafkaException expected) {
        System.out.println("fenced: " + expected.getClass().getSimpleName());
      }
    }
    require(!read(topic, true).contains("from the old one"), "what a fenced producer wrote is read");
  }

  private static void moveOffsets(Admin admin) throws Exception {
    TreeSet<String> wanted = new TreeSet<>();
    for (String value : read(topic, true)) wanted.add("f(" + value + ")");
    try (KafkaConsumer<String, String> consumer = consumer(topic + "-group", true); KafkaProducer<String, String> producer = producer(topic + "-pipe")) {
      consumer.subscribe(List.of(topic));
      int moved = 0;
      long deadline = System.currentTimeMillis() + DEADLINE_MS;
      while (moved < wanted.size()) {
        require(System.currentTimeMillis() < deadline, "moved " + moved + " of " + wanted.size());
        var records = consumer.poll(Duration.ofMillis(500));
        if (records.isEmpty()) continue;
        producer.beginTransaction();
        Map<TopicPartition, OffsetAndMetadata> offsets = new java.util.HashMap<>();
        for (ConsumerRecord<String, String> record : records) {
          producer.send(new ProducerRecord<>(topic + "-sink", record.partition(), null, "f(" + record.value() + ")"));
          offsets.put(new TopicPartition(record.topic(), record.partition()), new OffsetAndMetadata(record.offset() + 1));
          moved++;
        }
        producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
        producer.commitTransaction();
      }
    }
    sees(topic + "-sink", wanted);
    var committed = admin.listConsumerGroupOffsets(topic + "-group").partitionsToOffsetAndMetadata().get();
    require(committed.size() == 2, "offsets of the pipeline: " + committed);
  }

  private static void abortByHand(Admin admin) throws Exception {
    String id = topic + "-hangs";
    TopicPartition partition = new TopicPartition(topic, 0);
    KafkaProducer<String, String> lost = producer(id);
    lost.beginTransaction();
    send(lost, topic, List.of("left behind"));
    TransactionDescription described = admin.describeTransactions(List.of(id)).description(id).get();
    require(described.state().toString().equals("Ongoing"), "state " + described.state());
    require(described.topicPartitions().contains(partition), "partitions " + described.topicPartitions());
    Collection<TransactionListing> listed = admin.listTransactions().all().get();
    require(listed.stream().anyMatch(t -> t.transactionalId().equals(id)), "the list has " + listed);
    Collection<ProducerState> states = admin.describeProducers(List.of(partition)).partitionResult(partition).get().activeProducers();
    ProducerState mine = states.stream().filter(s -> s.producerId() == described.producerId()).findFirst().orElse(null);
    require(mine != null && mine.currentTransactionStartOffset().isPresent(), "producers " + states);
    admin.abortTransaction(new AbortTransactionSpec(partition, mine.producerId(), (short) mine.producerEpoch(), mine.coordinatorEpoch().orElse(-1))).all().get();
    require(!read(topic, true).contains("left behind"), "what was aborted by hand is read");
    lost.close(Duration.ZERO);
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      System.err.println("transaction test: " + otherwise);
      System.exit(1);
    }
  }
}
