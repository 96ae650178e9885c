// Starts the image with Testcontainers' Kafka module, writes in a transaction, and prints what a group reads.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

class WriteAndRead {
  public static void main(String[] imageAndNetwork) throws Exception {
    var image = DockerImageName.parse(imageAndNetwork[0]).asCompatibleSubstituteFor("apache/kafka");
    try (var kafka = new KafkaContainer(image).withNetworkMode(imageAndNetwork[1]).withEnv("KAFKA_NUM_PARTITIONS", "4")
        .withListener("0.0.0.0:19092", () -> "kafka:19092")) {
      kafka.start();
      var listed = kafka.execInContainer("python3", "-c",
          "from ordeal.kafka import admin; print(*admin.discover_brokers([('127.0.0.1', 19092)]).values(), end='')");
      System.out.println("the added listener advertises " + listed.getStdout() + listed.getStderr());
      Map<String, Object> settings = Map.of("bootstrap.servers", kafka.getBootstrapServers(), "transactional.id", "x",
          "group.id", "g", "auto.offset.reset", "earliest", "isolation.level", "read_committed");
      try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
           var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("t", "hello"));
        producer.commitTransaction();
        consumer.subscribe(List.of("t"));
        for (var record : consumer.poll(Duration.ofSeconds(60)))
          System.out.println(record.value() + " from one of " + consumer.assignment().size());
      }
    }
  }
}
