package holdfast;

/**
 * Thrown when a test needs an object or plugin of a Java broker. It is an Error, so that Kafka's retry loops do not
 * swallow it.
 */
public final class NeedsJava extends Error {
  public NeedsJava(String what) {
    super("The test needs a Java broker's " + what);
  }
}
