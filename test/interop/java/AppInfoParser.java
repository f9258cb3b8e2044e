package org.apache.kafka.common.utils;

/** The file connectors of Apache Kafka 4.3.1 get their version from this class, which 4.4.0 has moved. */
public final class AppInfoParser {
  private AppInfoParser() {}

  public static String getVersion() {
    return org.apache.kafka.common.utils.internals.AppInfoParser.getVersion();
  }
}
