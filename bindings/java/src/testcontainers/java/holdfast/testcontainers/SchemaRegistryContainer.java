package holdfast.testcontainers;

import org.testcontainers.utility.DockerImageName;

/** The same as this package's {@link GenericContainer}, for files that also need the class of Testcontainers. */
public class SchemaRegistryContainer extends GenericContainer<SchemaRegistryContainer> {
  public SchemaRegistryContainer() {
    this("confluentinc/cp-schema-registry");
  }

  public SchemaRegistryContainer(String image) {
    super(image);
  }

  public SchemaRegistryContainer(DockerImageName image) {
    super(image);
  }

  public String getUrl() {
    return "http://" + getHost() + ":" + getFirstMappedPort();
  }
}
