package dev.tidemark.server.contract;

import dev.tidemark.env.SuggestedCommand;

/**
 * A problem and its remedy. The component names are JSON fields in the output of {@code contract}
 * and {@code doctor}.
 *
 * @param check a stable name for the kind of problem
 * @param subject the topic, partition or broker
 * @param command a command that fixes the problem or, if the fix needs manual work on a machine,
 *     shows its progress
 */
public record Finding(
    Severity severity,
    String check,
    String subject,
    String problem,
    String remedy,
    String command) {
  /** The worst first. */
  public enum Severity {
    /** Requests fail, or committed records were lost. */
    CRITICAL,
    /**
     * One more failure can make requests fail or lose committed records, or a guarantee does not
     * hold.
     */
    WARNING,
    /** A common trade-off. */
    INFO
  }

  /** Returns this finding with options appended to its command. */
  public Finding withOptions(String options) {
    return new Finding(
        severity, check, subject, problem, remedy, SuggestedCommand.withOptions(command, options));
  }
}
