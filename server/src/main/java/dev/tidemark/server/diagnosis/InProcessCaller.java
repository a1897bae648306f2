package dev.tidemark.server.diagnosis;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.LocalConnection;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Sends a diagnosis's requests to this process's broker without a socket. A standalone node needs
 * that: it has no credentials for its own listeners, and may advertise an address that only its
 * clients can reach. Like every node it acts as a super user, so no caller's request may be passed
 * on through it.
 */
record InProcessCaller(LocalBroker local, String listener) implements Caller {
  private static final String USER_PREFIX = "User:";

  @Override
  public ByteBuffer send(String host, int port, ByteBuffer frame, int timeoutMs)
      throws IOException {
    var sender =
        new LocalConnection.Sender(superUser(), InetAddress.getLoopbackAddress(), listener);
    return LocalConnection.caller(local, sender).send(host, port, frame, timeoutMs);
  }

  private String superUser() {
    return Arrays.stream(
            AuthorizerConfigs.forAuthorizer(local.config())
                .getOrDefault("super.users", "")
                .split(";"))
        .map(String::strip)
        .filter(one -> one.startsWith(USER_PREFIX))
        .map(one -> one.substring(USER_PREFIX.length()))
        .findFirst()
        .orElse(KafkaPrincipal.ANONYMOUS.getName());
  }
}
