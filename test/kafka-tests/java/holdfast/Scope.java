package holdfast;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The nodes of the running test, or of its class. Tests run one at a time. */
final class Scope {
  private static volatile Scope current = new Scope(null, "");
  private final Scope parent;
  private final String test;
  private final long startMs = System.currentTimeMillis();
  private final List<Node> nodes = new CopyOnWriteArrayList<>();
  /** Whether the test has its result, so that nodes need not shut down cleanly. */
  volatile boolean isEnding;

  private Scope(Scope parent, String test) {
    this.test = test;
    this.parent = parent;
  }

  static Scope current() {
    return current;
  }

  static void enter(String test) {
    current = new Scope(current, test);
  }

  /** Ends the current scope, and kills the nodes that it left running. Returns its duration in ms. */
  static long leave() {
    long ms = System.currentTimeMillis() - current.startMs;
    current.isEnding = true;
    current.nodes.forEach(Node::dispose);
    current = current.parent;
    return ms;
  }

  /** Returns whether the test's nodes have Kafka's races: the property lists classes and methods, or is "all". */
  boolean isStrict() {
    var strict = List.of(System.getProperty("holdfast.strict").split(","));
    return strict.contains("all") || strict.contains(test.split("#")[0]) || strict.contains(test.split("\\[")[0]);
  }

  void add(Node node) {
    nodes.add(node);
  }

  /** Returns the log files of the nodes of this scope and of those around it. */
  List<String> logs() {
    List<String> logs = new ArrayList<>(parent == null ? List.of() : parent.logs());
    nodes.forEach(node -> logs.add(node.log.toString()));
    return logs;
  }
}
