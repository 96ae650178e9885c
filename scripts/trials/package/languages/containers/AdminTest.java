import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;
import org.testcontainers.kafka.KafkaContainer;

/** A topic is created with its settings, grown and deleted. */
@Testcontainers
class AdminTest {
  @Container static KafkaContainer kafka = new KafkaContainer("apache/kafka:3.8.0");

  @Test
  void managesATopic() throws Exception {
    try (var admin = Admin.create(Map.of("bootstrap.servers", kafka.getBootstrapServers()))) {
      admin.createTopics(List.of(new NewTopic("table", 2, (short) 1).configs(Map.of("cleanup.policy", "compact")))).all().get();
      admin.createPartitions(Map.of("table", NewPartitions.increaseTo(3))).all().get();
      assertEquals(3, admin.describeTopics(List.of("table")).allTopicNames().get().get("table").partitions().size());
      var resource = new ConfigResource(ConfigResource.Type.TOPIC, "table");
      assertEquals("compact", admin.describeConfigs(List.of(resource)).all().get().get(resource).get("cleanup.policy").value());
      admin.deleteTopics(List.of("table")).all().get();
      assertEquals(Set.of(), admin.listTopics().names().get());
    }
  }
}
