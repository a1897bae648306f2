package dev.tidemark.server.diagnosis;

import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.server.contract.Finding.Severity;
import java.util.List;

/**
 * A finding that no other explains. The component names are JSON fields.
 *
 * @param severity the worst of its own and its consequences'
 * @param consequences a bounded summary of the findings that it explains, the worst first
 */
public record Cause(
    String check,
    Severity severity,
    String subject,
    String message,
    String remedy,
    String command,
    List<String> consequences) {
  /** Returns this cause with options appended to its command. */
  public Cause withOptions(String options) {
    return new Cause(
        check,
        severity,
        subject,
        message,
        remedy,
        SuggestedCommand.withOptions(command, options),
        consequences);
  }
}
