package holdfast.testcontainers;

import org.testcontainers.utility.DockerImageName;

/** Replaces both classes of this name in Testcontainers. */
public class KafkaContainer extends HoldfastContainer<KafkaContainer> {
  public static final int KAFKA_PORT = 9093;
  public static final int ZOOKEEPER_PORT = 2181;
  public static final String DEFAULT_CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw";

  public KafkaContainer() {
    this("confluentinc/cp-kafka:5.4.3");
  }

  public KafkaContainer(String image) {
    this(DockerImageName.parse(image));
  }

  public KafkaContainer(DockerImageName image) {
    super(image, image.getRepository().contains("cp-kafka") ? KAFKA_PORT : 9092);
  }

  /** Returns the address. With Confluent's image it has a scheme, as in the older of the two classes. */
  @Override
  public String getBootstrapServers() {
    return (getDockerImageName().contains("cp-kafka") ? "PLAINTEXT://" : "") + super.getBootstrapServers();
  }

  /** Has no effect. */
  public KafkaContainer withKraft() {
    return this;
  }

  /** Has no effect. */
  public KafkaContainer withEmbeddedZookeeper() {
    return this;
  }

  /** Has no effect. */
  public KafkaContainer withExternalZookeeper(String address) {
    return this;
  }

  /** Has no effect. */
  public KafkaContainer withClusterId(String id) {
    return this;
  }
}
