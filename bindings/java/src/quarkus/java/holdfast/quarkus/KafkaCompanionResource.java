package holdfast.quarkus;

import io.quarkus.test.kafka.InjectKafkaCompanion;
import io.smallrye.reactive.messaging.kafka.companion.KafkaCompanion;
import java.util.Map;

/** Replaces Quarkus's resource of this name: a {@link HoldfastResource} that also injects a companion. */
public class KafkaCompanionResource extends HoldfastResource {
  private KafkaCompanion companion;

  @Override
  public Map<String, String> start() {
    Map<String, String> properties = super.start();
    companion = new KafkaCompanion(properties.get("kafka.bootstrap.servers"));
    return properties;
  }

  @Override
  public void inject(TestInjector injector) {
    super.inject(injector);
    injector.injectIntoFields(companion, field -> field.isAnnotationPresent(InjectKafkaCompanion.class));
  }

  @Override
  public void stop() {
    if (companion != null) companion.close();
    super.stop();
  }
}
