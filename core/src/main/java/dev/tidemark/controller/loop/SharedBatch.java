package dev.tidemark.controller.loop;

import static java.util.Objects.requireNonNull;

import dev.tidemark.controller.config.ConfigEffects;
import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.decision.RecordLimits;
import dev.tidemark.env.Reply;
import dev.tidemark.shard.Failures;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Admin operations that commit together. Each is decided on the metadata that the earlier ones
 * leave, so the outcome is that of separate commits. All responses wait for the commit, even
 * errors, which may be caused by those uncommitted changes.
 */
final class SharedBatch implements Reply<Boolean> {
  private static final int MAX_OPERATIONS = 256;
  private static final int MAX_RECORDS = 1_000;
  private static final int MAX_BYTES = 512 * 1024;

  private final List<ApiMessageAndVersion> records = new ArrayList<>();
  private final List<Reply<Boolean>> replies = new ArrayList<>();
  private MetadataImage image;
  private int recordsInImage;
  private long bytes;

  SharedBatch(MetadataImage committed) {
    this.image = committed;
  }

  /** Decides an operation. Returns false, and adds nothing, if it needs another batch. */
  <T> boolean add(AdminOperation<T> operation) {
    Reply<T> reply = operation.reply();
    return Failures.tryGet(
        () -> addIfShareable(operation),
        e -> {
          Throwable cause = DecisionLoop.rejection(e);
          replies.add(Reply.of(committed -> reply.fail(cause), reply::fail));
          return true;
        });
  }

  private <T> boolean addIfShareable(AdminOperation<T> operation) {
    Reply<T> reply = operation.reply();
    Decision<T> decision = operation.decider().apply(currentImage());
    long addedBytes = RecordLimits.check(decision.records());
    if (!isShareable(operation.kind(), decision)
        || records.size() + decision.records().size() > MAX_RECORDS
        || bytes + addedBytes > MAX_BYTES) {
      return false;
    }
    T response = requireNonNull(decision.response());
    records.addAll(decision.records());
    bytes += addedBytes;
    replies.add(Reply.of(committed -> reply.succeed(response), reply::fail));
    return true;
  }

  private MetadataImage currentImage() {
    if (recordsInImage < records.size()) {
      image = ConfigEffects.after(image, records.subList(recordsInImage, records.size()));
      recordsInImage = records.size();
    }
    return image;
  }

  /** Config changes that move partitions, links or commit rules to another state commit alone. */
  private static boolean isShareable(AdminOperation.Kind kind, Decision<?> decision) {
    return decision.next() == null
        && (kind != AdminOperation.Kind.CONFIGS
            || decision.records().stream()
                .allMatch(record ->
                    record.message() instanceof ConfigRecord config
                        && !config.name().startsWith("tidemark.")));
  }

  boolean isFull() {
    return replies.size() >= MAX_OPERATIONS;
  }

  Decision<Boolean> decision() {
    return new Decision<>(records, true);
  }

  @Override
  public void succeed(Boolean committed) {
    replies.forEach(reply -> reply.succeed(committed));
  }

  @Override
  public void fail(Throwable cause) {
    replies.forEach(reply -> reply.fail(cause));
  }
}
