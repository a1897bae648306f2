package dev.tidemark.server.records;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/**
 * A read with a staleness bound that omits aborted records, and still includes the acknowledged
 * writes behind an open transaction: it waits for that transaction to end. After the read's timeout
 * it returns the records before the transaction. If there are none it fails, because an empty page
 * would pass for the end of the log.
 */
final class TransactionWait {
  /** A poll passes over aborted records, so this bounds how late an abort is noticed. */
  private static final int STEP_MS = 100;

  private final HttpCall call;
  private final IntFunction<RecordPoll> polls;
  private final ReadRequest request;
  private final Deadline deadline;

  /** {@code polls} creates a poll that waits for the given milliseconds. */
  TransactionWait(HttpCall call, IntFunction<RecordPoll> polls, ReadRequest request) {
    this.call = call;
    this.polls = polls;
    this.request = request;
    this.deadline = Deadline.afterMs(request.read().timeoutMs());
  }

  static boolean appliesTo(ContractRead read) {
    return read.readCommitted()
        && read.maxStalenessMs() != ContractRead.UNBOUNDED
        && read.offset() != ContractRead.LATEST;
  }

  CompletableFuture<RecordPage> read() {
    return polls
        .apply(0)
        .start(request)
        .thenCompose(page ->
            stopsBefore(page.highWatermark(), page)
                ? await(page.highWatermark(), page)
                : CompletableFuture.completedFuture(page));
  }

  /** Whether only an open transaction keeps further records out of the page. */
  private boolean stopsBefore(long endOffset, RecordPage page) {
    long next = page.next().read().offset();
    return page.count() < request.maxRecords()
        && next >= page.lastStableOffset()
        && next < Math.min(endOffset, page.highWatermark());
  }

  /** Transactions that have started after {@code endOffset} are not awaited. */
  private CompletableFuture<RecordPage> await(long endOffset, RecordPage last) {
    call.releaseResponse();
    int waitMs = call.isAbandoned() ? 0 : Math.min(STEP_MS, deadline.remainingMs());
    if (waitMs == 0 || last.lastStableOffset() >= endOffset) {
      return polls.apply(0).start(request).thenApply(page -> requireProgress(endOffset, page));
    }
    return polls
        .apply(waitMs)
        .resume(request.from(last.lastStableOffset(), null))
        .thenCompose(page -> await(endOffset, page));
  }

  private RecordPage requireProgress(long endOffset, RecordPage page) {
    if (page.isEmpty() && stopsBefore(endOffset, page)) {
      throw new HttpException(
          HttpResponseStatus.SERVICE_UNAVAILABLE,
          "OPEN_TRANSACTION",
          "The records of %s-%d from offset %d on wait for an open transaction. Retry, see 'tidemark transaction list', or add isolation=read_committed to read only up to it."
              .formatted(
                  request.read().topic(), request.read().partition(), page.lastStableOffset()));
    }
    return page;
  }
}
