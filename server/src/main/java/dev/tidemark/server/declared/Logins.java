package dev.tidemark.server.declared;

import java.io.IOException;
import java.util.Optional;
import org.apache.kafka.clients.admin.ScramMechanism;

/** Finds out whether a user has a password. No request reveals that, so it takes a login. */
public interface Logins {
  /** For a connection without SCRAM. */
  Logins NONE = new Logins() {};

  /** The user as whom the command is logged in, if it is a SCRAM user. */
  default Optional<String> ownUser() {
    return Optional.empty();
  }

  /** The principal as which the command runs, if that is known. */
  default Optional<String> principal() {
    return ownUser().map(name -> "User:" + name);
  }

  /** The mechanism with which logins can be tried. */
  default Optional<ScramMechanism> mechanism() {
    return Optional.empty();
  }

  /** Whether the cluster rejects this password. Throws if that is unknown. */
  default boolean rejects(String user, String password) throws IOException {
    throw new IOException("this connection does not use SCRAM");
  }
}
