// A transactional Spring Kafka listener. It rejects orders with an amount of 7, which then go to a dead-letter topic.
// With --discard, they are only logged. With --local-transactions, each output has a transaction without its offset.
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ConsumerRecordRecoverer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.util.backoff.FixedBackOff;

public class Listener {
  public static void main(String[] arguments) {
    // Each record has its own transaction, and the first request of a transaction is often retried.
    Map<String, Object> common = Map.of("bootstrap.servers", System.getenv("ORDEAL_BOOTSTRAP_SERVERS"), "retry.backoff.ms", 10);
    var producers = new DefaultKafkaProducerFactory<>(common, new StringSerializer(), new StringSerializer());
    producers.setTransactionIdPrefix(System.getenv("ORDEAL_TRANSACTIONAL_ID") + "-");
    var template = new KafkaTemplate<>(producers);

    Map<String, Object> reading = new HashMap<>(common);
    reading.putAll(Map.of("group.id", System.getenv("ORDEAL_GROUP_ID"), "auto.offset.reset", "earliest",
        "isolation.level", "read_committed", "session.timeout.ms", 6000, "heartbeat.interval.ms", 1000, "max.poll.records", 50));
    String output = System.getenv("ORDEAL_OUTPUT_TOPIC");
    var properties = new ContainerProperties(System.getenv("ORDEAL_INPUT_TOPIC"));
    boolean local = List.of(arguments).contains("--local-transactions");
    if (!local) properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
    // By default, the container goes on after a transaction has timed out, and skips its record.
    properties.setStopContainerWhenFenced(true);
    properties.setMessageListener((MessageListener<String, String>) order -> {
      if (order.value().contains("\"amount\":7}")) throw new IllegalArgumentException("an invalid amount");
      String bill = order.value().toUpperCase(Locale.ROOT);
      if (local) template.executeInTransaction(own -> own.send(output, order.key(), bill));
      else template.send(output, order.key(), bill);
    });

    ConsumerRecordRecoverer rejected = List.of(arguments).contains("--discard")
        ? (order, error) -> System.err.println("discarding " + order.value())
        : new DeadLetterPublishingRecoverer(template, (order, error) -> new TopicPartition(output + "-dlt", -1));
    var consumers = new DefaultKafkaConsumerFactory<>(reading, new StringDeserializer(), new StringDeserializer());
    var container = new KafkaMessageListenerContainer<>(consumers, properties);
    container.setAfterRollbackProcessor(new DefaultAfterRollbackProcessor<>(rejected, new FixedBackOff(0, 1), template, true));
    Runtime.getRuntime().addShutdownHook(new Thread(container::stop));
    container.start();
  }
}
