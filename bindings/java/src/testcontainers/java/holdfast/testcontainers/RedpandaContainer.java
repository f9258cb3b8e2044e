package holdfast.testcontainers;

import java.net.URI;
import org.testcontainers.utility.DockerImageName;

/** Replaces the class of this name in Testcontainers. */
public class RedpandaContainer extends HoldfastContainer<RedpandaContainer> {
  private static final int REGISTRY_PORT = 8081;
  private static final int ADMIN_PORT = 9644;

  private RedpandaUsers users;

  public RedpandaContainer(String image) {
    this(DockerImageName.parse(image));
  }

  @SuppressWarnings("this-escape") // addEnv only stores the variable.
  public RedpandaContainer(DockerImageName image) {
    super(image, 9092);
    addEnv("KAFKA_NODE_ID", "0");
  }

  public RedpandaContainer enableSasl() {
    addEnv("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "PLAINTEXT:SASL_PLAINTEXT");
    return withEnv("redpanda.sasl_mechanisms", "SCRAM");
  }

  public RedpandaContainer enableAuthorization() {
    return withEnv("redpanda.kafka_enable_authorization", "true");
  }

  public RedpandaContainer enableSchemaRegistryHttpBasicAuth() {
    return withEnv("holdfast.schema.registry.protocol", "SASL_PLAINTEXT");
  }

  public RedpandaContainer withSuperuser(String name) {
    return withEnv("redpanda.superusers", getEnvMap().getOrDefault("redpanda.superusers", "") + "," + name);
  }

  @Override
  public String getBootstrapServers() {
    return "PLAINTEXT://" + super.getBootstrapServers();
  }

  public String getSchemaRegistryAddress() {
    return "http://" + getHost() + ":" + getMappedPort(REGISTRY_PORT);
  }

  /** Returns the address of an admin API that only creates users. */
  public String getAdminAddress() {
    return "http://" + getHost() + ":" + getMappedPort(ADMIN_PORT);
  }

  public String getRestProxyAddress() {
    throw needsContainer("The REST proxy");
  }

  @Override
  public synchronized Integer getMappedPort(int port) {
    if (port == REGISTRY_PORT) return URI.create(cluster().registryUrl()).getPort();
    if (port != ADMIN_PORT) return super.getMappedPort(port);
    if (users == null) users = new RedpandaUsers(cluster());
    return users.port();
  }

  @Override
  public synchronized void stop() {
    if (users != null) users.close();
    users = null;
    super.stop();
  }
}
