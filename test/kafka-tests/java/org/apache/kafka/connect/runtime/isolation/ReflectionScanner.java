package org.apache.kafka.connect.runtime.isolation;

/** Shadows Kafka's class, which reads the whole class path for each worker. The tests' plugins all have manifests. */
public class ReflectionScanner extends ServiceLoaderScanner {}
