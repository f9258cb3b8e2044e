package holdfast.testcontainers;

import java.util.List;
import org.springframework.boot.autoconfigure.kafka.KafkaConnectionDetails;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionDetailsFactory;
import org.springframework.boot.testcontainers.service.connection.ContainerConnectionSource;

/** Implements {@code @ServiceConnection} for Spring Boot 3, which has its own {@link KafkaConnectionDetails}. */
final class Boot3Connection extends ContainerConnectionDetailsFactory<HoldfastContainer<?>, KafkaConnectionDetails> {
  @Override
  protected KafkaConnectionDetails getContainerConnectionDetails(ContainerConnectionSource<HoldfastContainer<?>> source) {
    return new Details(source);
  }

  private static final class Details extends ContainerConnectionDetails<HoldfastContainer<?>>
      implements KafkaConnectionDetails {
    Details(ContainerConnectionSource<HoldfastContainer<?>> source) {
      super(source);
    }

    @Override
    public List<String> getBootstrapServers() {
      return List.of(getContainer().getBootstrapServers());
    }

    @Override
    public String getSecurityProtocol() {
      return getContainer().securityProtocol();
    }

    @Override
    public SslBundle getSslBundle() {
      return null;
    }
  }
}
