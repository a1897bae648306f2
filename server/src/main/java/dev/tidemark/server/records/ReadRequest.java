package dev.tidemark.server.records;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult.TokenRejected;
import dev.tidemark.freshness.TokenVerdict;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.Parameters;
import java.util.List;
import java.util.Locale;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The validated parameters of a read.
 *
 * @param reached the position of the earlier page that this read continues, if any
 */
record ReadRequest(
    ContractRead read,
    String consistency,
    int maxRecords,
    Encoding encoding,
    @Nullable Position reached) {
  private static final int DEFAULT_BYTES = 256 << 10;
  private static final int MAX_BYTES = 1 << 20;
  private static final int DEFAULT_RECORDS = 500;

  /** How keys and values are returned. What does not suit the encoding is returned in Base64. */
  enum Encoding {
    AUTO,
    BASE64,
    SCHEMA
  }

  static ReadRequest parse(Parameters parameters, LocalBroker local) {
    BrokerConfig config = local.config();
    TopicPartition partition = parameters.partition();
    // A mirror takes no writes, and must stay readable when its source is down.
    String level =
        level(
            parameters,
            LinkConfig.ofTopic(local.metadata(), partition.topic()).isMirror()
                ? "eventual"
                : config.get(SupportedConfigs.TIDEMARK_HTTP_READ_CONSISTENCY));
    String isolation =
        parameters.has("isolation")
            ? parameters.choice("isolation", "read_committed", "read_uncommitted")
            : config.get(SupportedConfigs.TIDEMARK_HTTP_READ_ISOLATION);
    long maxStalenessMs =
        switch (level) {
          case "bounded" -> parameters.number("max-staleness-ms", 0, Integer.MAX_VALUE);
          case "linearizable" -> 0;
          default -> ContractRead.UNBOUNDED;
        };
    long offset =
        switch (parameters.text("offset", "earliest")) {
          case "earliest" -> ContractRead.EARLIEST;
          case "latest" -> ContractRead.LATEST;
          default -> parameters.number("offset", 0, Long.MAX_VALUE);
        };
    ContractRead read =
        new ContractRead(
            partition.topic(),
            partition.partition(),
            offset,
            parameters.number("max-bytes", 1, MAX_BYTES, DEFAULT_BYTES),
            maxStalenessMs,
            level.equals("session") || parameters.has("token")
                ? Tokens.parse(parameters.text("token"))
                : null,
            parameters.choice("confirm", "lease", "round").equals("round"),
            isolation.equals("read_committed"),
            RecordRoutes.timeoutMs(parameters));
    return new ReadRequest(
        read,
        level,
        parameters.number("max-records", 1, RecordRoutes.MAX_RECORDS, DEFAULT_RECORDS),
        Encoding.valueOf(
            parameters.choice("encoding", "auto", "base64", "schema").toUpperCase(Locale.ROOT)),
        null);
  }

  /** The same read after a page that reached {@code position}, which replaces an older token. */
  ReadRequest from(long offset, @Nullable Position position) {
    Position token = read.token();
    if (token != null
        && position != null
        && position.topicId().equals(token.topicId())
        && position.leaderEpoch() >= token.leaderEpoch()
        && position.offset() > token.offset()) {
      token = position;
    }
    return new ReadRequest(
        copy(offset, token, read.maxBytes(), 0),
        consistency,
        maxRecords,
        encoding,
        position == null ? reached : position);
  }

  /**
   * Throws a 409 error if the offset belongs to an earlier topic, where going on would skip
   * records.
   */
  void requireSameTopic(@Nullable Position served) {
    if (reached != null && served != null && !reached.topicId().equals(served.topicId())) {
      throw RecordErrors.of(new TokenRejected(TokenVerdict.TOPIC_REPLACED, null));
    }
  }

  /** The read with at most {@code maxBytes}, waiting up to {@code waitMs} for a batch. */
  ContractRead limitedTo(int maxBytes, long waitMs) {
    return copy(read.offset(), read.token(), Math.min(maxBytes, read.maxBytes()), waitMs);
  }

  private ContractRead copy(long offset, @Nullable Position token, int maxBytes, long waitMs) {
    return new ContractRead(
        read.topic(),
        read.partition(),
        offset,
        maxBytes,
        read.maxStalenessMs(),
        token,
        read.confirmByRound(),
        read.readCommitted(),
        Math.max(read.timeoutMs(), waitMs),
        waitMs);
  }

  /**
   * Returns the consistency level. If none is given, a staleness bound or a token implies it. A
   * parameter that the level would ignore is an error.
   */
  private static String level(Parameters parameters, String byDefault) {
    String implied =
        parameters.has("max-staleness-ms")
            ? "bounded"
            : parameters.has("token") ? "session" : byDefault;
    String level =
        parameters.has("consistency")
            ? parameters.choice("consistency", "eventual", "bounded", "session", "linearizable")
            : implied;
    requireLevel(parameters, "max-staleness-ms", level, List.of("bounded"));
    requireLevel(parameters, "token", level, List.of("session", "bounded", "linearizable"));
    requireLevel(parameters, "confirm", level, List.of("linearizable", "bounded"));
    return level;
  }

  private static void requireLevel(
      Parameters parameters, String name, String level, List<String> levels) {
    if (parameters.has(name) && !levels.contains(level)) {
      throw HttpException.invalid(
          "Parameter '%s' does not apply to consistency=%s. Remove it, or use consistency=%s."
              .formatted(name, level, levels.get(0)));
    }
  }
}
