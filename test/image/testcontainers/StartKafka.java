import java.io.IOException;
import java.util.function.Supplier;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** Starts the image with Testcontainers. Arguments: the image, and apache, confluent or zookeeper. */
public final class StartKafka {
    private StartKafka() {}

    @SuppressWarnings("deprecation")
    public static void main(String[] args) throws IOException {
        DockerImageName image = DockerImageName.parse(args[0]);
        DockerImageName confluent = image.asCompatibleSubstituteFor("confluentinc/cp-kafka");
        if (args[1].equals("apache")) {
            var kafka = new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"));
            serve(kafka, kafka::getBootstrapServers);
        } else if (args[1].equals("confluent")) {
            var kafka = new ConfluentKafkaContainer(confluent);
            serve(kafka, kafka::getBootstrapServers);
        } else {
            var kafka = new org.testcontainers.containers.KafkaContainer(confluent);
            serve(kafka, kafka::getBootstrapServers);
        }
    }

    private static void serve(GenericContainer<?> container, Supplier<String> address) throws IOException {
        try (container) {
            container.start();
            System.out.println(address.get().replace("PLAINTEXT://", "") + " serves clients");
            System.in.readAllBytes();
        }
    }
}
