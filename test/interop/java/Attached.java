import java.util.Arrays;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs another program, and ends it when standard input closes, so that it ends with the test that
 * started it.
 *
 * <pre>
 * CLASS ARGUMENTS…   prints "done" when standard input closes
 * </pre>
 */
public final class Attached {
  public static void main(String[] args) throws Exception {
    Thread watcher = new Thread(() -> {
      try {
        while (System.in.read() >= 0) {}
      } catch (java.io.IOException error) {
        // The parent process has ended.
      }
      System.out.println("done");
      System.out.flush();
      // Runs the program's shutdown hooks, which stop it cleanly.
      Exit.exit(0);
    });
    watcher.setDaemon(true);
    watcher.start();
    Class.forName(args[0]).getMethod("main", String[].class).invoke(null, (Object) Arrays.copyOfRange(args, 1, args.length));
  }
}
