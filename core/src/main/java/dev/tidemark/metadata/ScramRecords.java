package dev.tidemark.metadata;

import java.security.GeneralSecurityException;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Validates SCRAM credentials and builds their metadata records (KIP-554, KIP-900). */
public final class ScramRecords {
  private ScramRecords() {}

  /** The mechanism of a user's credential; throws {@link RejectedException}. */
  public static ScramMechanism mechanism(String user, byte type) {
    if (user.isEmpty()) {
      throw new RejectedException(Errors.UNACCEPTABLE_CREDENTIAL, "Username must not be empty");
    }
    for (ScramMechanism mechanism : ScramMechanism.values()) {
      if (mechanism.type() == type) {
        return mechanism;
      }
    }
    throw new RejectedException(Errors.UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism");
  }

  /** Throws {@link RejectedException} for a count that Kafka does not accept. */
  public static void checkIterations(ScramMechanism mechanism, int iterations) {
    if (iterations < mechanism.minIterations() || iterations > mechanism.maxIterations()) {
      throw new RejectedException(
          Errors.UNACCEPTABLE_CREDENTIAL,
          "Too %s iterations: use %d to %d"
              .formatted(
                  iterations < mechanism.minIterations() ? "few" : "many",
                  mechanism.minIterations(),
                  mechanism.maxIterations()));
    }
  }

  /**
   * Builds the record that sets a credential. It holds keys derived from the salted password, not
   * the salted password itself.
   */
  public static ApiMessageAndVersion upsertion(
      String user, ScramMechanism mechanism, byte[] salt, byte[] saltedPassword, int iterations) {
    checkIterations(mechanism, iterations);
    if (salt.length == 0 || saltedPassword.length == 0) {
      throw new RejectedException(
          Errors.UNACCEPTABLE_CREDENTIAL, "The salt and the salted password must not be empty");
    }
    ScramCredential keys;
    try {
      keys = new ScramFormatter(mechanism).generateCredential(salt, saltedPassword, iterations);
    } catch (GeneralSecurityException e) {
      throw new RejectedException(
          Errors.UNSUPPORTED_SASL_MECHANISM, "This JVM lacks " + e.getMessage());
    }
    return new ApiMessageAndVersion(
        new UserScramCredentialRecord()
            .setName(user)
            .setMechanism(mechanism.type())
            .setSalt(salt)
            .setStoredKey(keys.storedKey())
            .setServerKey(keys.serverKey())
            .setIterations(iterations),
        (short) 0);
  }
}
