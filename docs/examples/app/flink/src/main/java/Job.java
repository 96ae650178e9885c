// A Flink job in one process, which resumes from its latest checkpoint. Its argument is the sink's guarantee:
// EXACTLY_ONCE or AT_LEAST_ONCE.
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

public class Job {
  public static void main(String[] arguments) throws Exception {
    String brokers = System.getenv("ORDEAL_BOOTSTRAP_SERVERS");
    Path checkpoints = Path.of(System.getenv("ORDEAL_STATE_DIR"));
    Configuration settings = new Configuration();
    settings.setString("parallelism.default", "1");
    settings.setString("execution.checkpointing.interval", "2s");
    settings.setString("execution.checkpointing.dir", checkpoints.toUri().toString());
    settings.setString("execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION");
    // A failed write can end the only task manager, which nothing in this process replaces. The process exits instead.
    settings.setString("restart-strategy.type", "none");
    latestCheckpoint(checkpoints).ifPresent(path -> settings.setString("execution.state-recovery.path", path.toString()));

    KafkaSource<String> orders = KafkaSource.<String>builder()
        .setBootstrapServers(brokers)
        .setTopics(System.getenv("ORDEAL_INPUT_TOPIC"))
        .setGroupId(System.getenv("ORDEAL_GROUP_ID"))
        .setProperty("isolation.level", "read_committed")
        .setValueOnlyDeserializer(new SimpleStringSchema())
        .build();
    KafkaSink<String> bills = KafkaSink.<String>builder()
        .setBootstrapServers(brokers)
        .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder()
            .setTopic(System.getenv("ORDEAL_OUTPUT_TOPIC"))
            .setValueSerializationSchema(new SimpleStringSchema())
            .build())
        .setDeliveryGuarantee(DeliveryGuarantee.valueOf(arguments[0]))
        .setTransactionalIdPrefix(System.getenv("ORDEAL_TRANSACTIONAL_ID"))
        .setProperty("transaction.timeout.ms", "600000")
        .build();

    StreamExecutionEnvironment job = StreamExecutionEnvironment.getExecutionEnvironment(settings);
    job.fromSource(orders, WatermarkStrategy.noWatermarks(), "orders").map(order -> order.toUpperCase(Locale.ROOT)).sinkTo(bills);
    job.execute();
  }

  private static Optional<Path> latestCheckpoint(Path directory) throws IOException {
    try (var files = Files.walk(directory)) {
      return files.filter(file -> file.endsWith("_metadata")).max(Comparator.comparing(file -> file.toFile().lastModified()));
    }
  }
}
