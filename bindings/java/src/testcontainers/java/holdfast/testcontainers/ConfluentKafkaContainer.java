package holdfast.testcontainers;

import org.testcontainers.utility.DockerImageName;

/** Replaces the class of this name in Testcontainers. */
public class ConfluentKafkaContainer extends HoldfastContainer<ConfluentKafkaContainer> {
  public ConfluentKafkaContainer(String image) {
    this(DockerImageName.parse(image));
  }

  public ConfluentKafkaContainer(DockerImageName image) {
    super(image, 9092);
  }
}
