// Start `ordeal broker --nodes 3 --topic orders --control`, set BOOTSTRAP and CONTROL, and run `mvn test`.
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

class FaultsTest {
  static final Map<String, Object> CONFIG = Map.of("bootstrap.servers", System.getenv("BOOTSTRAP"), "group.id", "billing");

  static JsonObject control(String path, Map<String, Object> arguments) throws Exception {
    var body = HttpRequest.BodyPublishers.ofString(new Gson().toJson(arguments));
    var request = HttpRequest.newBuilder(URI.create(System.getenv("CONTROL") + path)).POST(body).build();
    var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    assertEquals(200, response.statusCode(), response.body());
    return new Gson().fromJson(response.body(), JsonObject.class);
  }

  /** Closing the result ends the fault, and fails the test if the fault has not fired. */
  static AutoCloseable inject(String path, Map<String, Object> arguments) throws Exception {
    int id = control(path, arguments).get("id").getAsInt();
    return () -> control("/faults/" + id + "/end", Map.of());
  }

  @Test
  void aLostResponseCausesNoDuplicate() throws Exception {
    try (var producer = new KafkaProducer<>(CONFIG, new StringSerializer(), new StringSerializer())) {
      var order = new ProducerRecord<String, String>("orders", "order");
      long first = producer.send(order).get().offset();
      try (var fault = inject("/lose_response", Map.of("api", "Produce", "topic", "orders"))) {
        assertEquals(first + 1, producer.send(order).get().offset());
      }
    }
  }

  @Test
  void aCommitFailsDuringARebalance() throws Exception {
    try (var consumer = new KafkaConsumer<>(CONFIG, new StringDeserializer(), new StringDeserializer());
        var fault = inject("/fail", Map.of("api", "OffsetCommit", "error", "REBALANCE_IN_PROGRESS"))) {
      var offsets = Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0));
      assertThrows(RebalanceInProgressException.class, () -> consumer.commitSync(offsets));
    }
  }
}
