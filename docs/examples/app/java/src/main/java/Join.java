// Joins orders with their payments into bills, and copies the large ones to alerts. Its argument is the processing.guarantee.
import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;

public class Join {
  public static void main(String[] arguments) {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", System.getenv("ORDEAL_BOOTSTRAP_SERVERS"));
    settings.put("application.id", System.getenv("ORDEAL_GROUP_ID"));
    settings.put("state.dir", System.getenv("ORDEAL_STATE_DIR"));
    settings.put("processing.guarantee", arguments[0]);
    settings.put("commit.interval.ms", "500");
    settings.put("session.timeout.ms", "6000");
    settings.put("heartbeat.interval.ms", "1000");
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);

    StreamsBuilder builder = new StreamsBuilder();
    KStream<String, String> orders = builder.stream("orders");
    KStream<String, String> payments = builder.stream("payments");
    JoinWindows window = JoinWindows.ofTimeDifferenceWithNoGrace(Duration.ofHours(1));
    KStream<String, String> bills = orders.join(payments, (order, amount) -> order + "," + amount, window);
    bills.to("bills");
    bills.filter((id, bill) -> Integer.parseInt(bill.split(",")[1]) > 900).to("alerts");

    KafkaStreams streams = new KafkaStreams(builder.build(), settings);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
