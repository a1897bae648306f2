package dev.tidemark.cli.cluster;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.metadata.CommitConfig;
import java.util.Map;
import org.apache.kafka.common.config.TopicConfig;
import picocli.CommandLine;

/** The value of {@code --commit}, and the equivalent topic configs. */
public record CommitRule(String name) {
  public static final String HELP =
      "When a record commits: isr (all in-sync replicas have it), majority, or any:K (the leader and any K followers).";
  public static final String MIN_ISR = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

  private static final String ISR = "isr";
  private static final String MAJORITY = "majority";
  private static final String ANY = "any:";

  /** Parses the option. */
  public static final class Converter implements CommandLine.ITypeConverter<CommitRule> {
    @Override
    public CommitRule convert(String text) {
      if (!text.matches("isr|majority|any:[1-9][0-9]{0,4}")) {
        throw new CommandLine.TypeConversionException(
            "expected isr, majority, or any:K with at least 1 follower, as in any:1");
      }
      return new CommitRule(text);
    }
  }

  public boolean isQuorum() {
    return !name.equals(ISR);
  }

  /** The topic configs that implement this quorum rule for the given replication factor. */
  public Map<String, String> configs(int replicas) throws CommandException {
    boolean isMajority = name.equals(MAJORITY);
    int copies = 1 + (isMajority ? replicas / 2 : Integer.parseInt(name.substring(ANY.length())));
    if (copies >= replicas) {
      throw CommandException.failed(
          "--commit %s needs a replication factor of at least %d, not %d, to commit without a follower; use more replicas or --commit isr"
              .formatted(name, isMajority ? 3 : copies + 1, replicas));
    }
    return Map.of(
        MIN_ISR, String.valueOf(copies), CommitConfig.SLACK, String.valueOf(replicas - copies));
  }

  /** Returns the rule that a topic's own configs define. */
  public static CommitRule of(Map<String, String> configs, int replicas) {
    CommitConfig commit = CommitConfig.of(configs);
    if (!commit.isQuorum()) {
      return new CommitRule(ISR);
    }
    int copies = replicas - commit.slack();
    return new CommitRule(copies == replicas / 2 + 1 ? MAJORITY : ANY + (copies - 1));
  }
}
