package holdfast;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ComposeTest {
  /** The project's test of this binding looks for the warning in the log. */
  @Test
  void composeFileStartsItsBrokerWhichNamesOldClients() throws IOException {
    try (var cluster = Cluster.start(Options.defaults().compose(Path.of("../compose.json")));
        var socket = new Socket("localhost", cluster.servicePort("kafka", 29092))) {
      assertEquals(1, cluster.leader("orders", 1).id());
      socket.getOutputStream().write(new byte[] {0, 0, 0, 11, 0, 0, 0, 1, 0, 0, 0, 0, 0, 1, 'a'});
      assertEquals(-1, socket.getInputStream().read());
    }
  }
}
