package org.apache.kafka.security.minikdc;

import holdfast.NeedsJava;
import java.io.File;
import java.util.Properties;

/** Shadows Kafka's Kerberos server. All Scala tests with SASL load it, even those that use other mechanisms. */
public class MiniKdc {
  public MiniKdc(Properties config, File directory) {
    throw new NeedsJava("GSSAPI");
  }

  public static Properties createConfig() {
    return new Properties();
  }
}
