package dev.tidemark.server.declared;

import java.util.Set;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.jspecify.annotations.Nullable;

/**
 * A SCRAM user.
 *
 * @param mechanisms empty for both, or whatever an existing user has
 * @param iterations null for the minimum, or whatever an existing user has
 * @param password null if the file names none
 */
public record DeclaredUser(
    Set<ScramMechanism> mechanisms,
    @Nullable Integer iterations,
    @Nullable PasswordSource password) {
  static final int MIN_ITERATIONS = 4096;
  static final int MAX_ITERATIONS = 16_384;
}
