package dev.tidemark.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.server.node.BrokerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An unusable bootstrap server is reported quickly, with the reason. */
class BootstrapServerTest {
  private static CommandUnderTest list(String servers) {
    return CommandUnderTest.run(
        InputStream.nullInputStream(), "topic", "list", "--bootstrap-server", servers);
  }

  @Test
  void anAddressWithoutAPortIsRejectedWithAnExample() {
    for (String server :
        new String[] {"localhost", "[::1]", "::1", "localhost:", "", "h:0", "h:x"}) {
      list(server).requireRejected(2, "'" + server + "' has no", "port", "e.g. localhost:9092");
    }
    list("h:70000").requireRejected(2, "'h:70000' has no port from 1 to 65535");
    list(":9092").requireRejected(2, "has no host");
    list("127.0.0.1:1,h").requireRejected(2, "'h' has no port");
  }

  @Test
  void anUnknownHostIsReported() {
    list("no-such-host.invalid:9092")
        .requireRejected(1, "no-such-host.invalid:9092", "name no-such-host.invalid is unknown");
  }

  @Test
  void aClosedPortIsReported() {
    list("127.0.0.1:1").requireRejected(1, "127.0.0.1:1 (Connection refused)", "'tidemark dev'");
    list("127.0.0.1:1,127.0.0.1:2").requireRejected(1, "127.0.0.1:1 (", ", or at 127.0.0.1:2 (");
  }

  @Test
  void aPortThatIsNotABrokersIsReported() throws Exception {
    assertThat(runAgainstServer("HTTP/1.1 400 Bad Request\r\n\r\n"))
        .satisfies(ran -> ran.requireRejected(1, "no Kafka response", "an unexpected response"));
    assertThat(runAgainstServer(""))
        .satisfies(ran -> ran.requireRejected(1, "no Kafka response", "closed the connection"));
    assertThat(runAgainstServer(null))
        .satisfies(
            ran -> ran.requireRejected(1, "no Kafka response", "sent no response within 4 s"));
  }

  /**
   * Runs a command against a server that sends this response to any input; null keeps it silent.
   */
  private static CommandUnderTest runAgainstServer(@Nullable String answer) throws Exception {
    try (ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      Thread serving = new Thread(() -> serve(server, answer), "no-broker");
      server.setSoTimeout(30_000); // in case the command never connects
      serving.start();
      CommandUnderTest ran = list("127.0.0.1:" + server.getLocalPort());
      serving.join();
      return ran;
    }
  }

  private static void serve(ServerSocket server, @Nullable String answer) {
    try (Socket socket = server.accept()) {
      if (answer != null && socket.getInputStream().read(new byte[1024]) > 0) {
        socket.getOutputStream().write(answer.getBytes(java.nio.charset.StandardCharsets.UTF_8));
        return;
      }
      socket.getInputStream().transferTo(java.io.OutputStream.nullOutputStream());
    } catch (IOException e) {
      // The command has ended.
    }
  }

  /** A Kafka client would try any of them first, and wait 30 s for it. */
  @Test
  void hangingServersDoNotDelayACommandThatAnotherServerCanServe(@TempDir Path folder)
      throws Exception {
    BrokerProcess broker =
        BrokerProcess.start(
            Map.of("listeners", "PLAINTEXT://127.0.0.1:0", "log.dirs", folder.toString()), true);
    List<ServerSocket> hanging = new ArrayList<>();
    try {
      StringBuilder servers = new StringBuilder("127.0.0.1:" + broker.port());
      for (int i = 0; i < 9; i++) {
        ServerSocket one = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
        hanging.add(one);
        servers.append(",127.0.0.1:").append(one.getLocalPort());
      }
      CommandUnderTest ran = list(servers.toString()).requireSuccess();
      assertThat(ran.tookMs()).isLessThan(15_000);
    } finally {
      for (ServerSocket one : hanging) {
        one.close();
      }
      broker.stop();
    }
  }

  @Test
  void anUnreachableAdvertisedListenerIsReported(@TempDir Path folder) throws Exception {
    BrokerProcess broker =
        BrokerProcess.start(
            Map.of(
                "listeners", "PLAINTEXT://127.0.0.1:0",
                "advertised.listeners", "PLAINTEXT://127.0.0.1:1",
                "log.dirs", folder.toString()),
            true);
    try {
      list("127.0.0.1:" + broker.port())
          .requireRejected(
              1, "advertises 127.0.0.1:1", "Connection refused", "advertised.listeners");
    } finally {
      broker.stop();
    }
  }
}
