package dev.tidemark.tier;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.common.TimestampedOffset;
import dev.tidemark.metadata.TierMark;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What one data shard has read from the bucket. Each method that misses starts a download. */
public final class Downloads {
  private static final int BYTES_PER_SPAN = 120;

  /** A catalog with a hole is listed again after this time, since the object may be back. */
  private static final long RELIST_MS = 10_000;

  private static final long RESULT_MS = 120_000;
  private static final int BYTES_PER_SEARCH = 300;
  private static final int MAX_SEARCHES = 4_096;

  private final Shard shard;
  private final Bucket bucket;
  private final BadObjects badObjects;
  private final IndexCache<LogId, Catalog> catalogs;
  private final IndexCache<RemoteObject, Footer> footers;
  private final IndexCache<HistorySearch.Query, Optional<TimestampedOffset>> searches;
  private final RangeCache ranges;
  private final long maxBytes;

  Downloads(Shard shard, Bucket bucket, BadObjects badObjects, long maxBytes, Overdraft overdraft) {
    this.shard = shard;
    this.bucket = bucket;
    this.badObjects = badObjects;
    this.catalogs =
        new IndexCache<>(shard, maxBytes / 4, one -> BYTES_PER_SPAN * (one.spans().size() + 4L));
    this.footers = new IndexCache<>(shard, maxBytes / 4, one -> 2L * one.size());
    this.searches = new IndexCache<>(shard, maxBytes / 16, one -> BYTES_PER_SEARCH);
    this.maxBytes = maxBytes;
    this.ranges = new RangeCache(shard, bucket, maxBytes, overdraft);
  }

  /** A catalog that holds for the mark's offsets below {@code endOffset}. */
  public Catalog catalog(LogId log, TierMark mark, long endOffset) throws HistoryException {
    return catalog(log, mark, entry -> !requireNonNull(entry.peek()).holdsFor(mark, endOffset));
  }

  /**
   * A catalog of the whole history, which is listed again from time to time while it has a hole.
   */
  public Catalog wholeCatalog(LogId log, TierMark mark) throws HistoryException {
    Catalog catalog = catalog(log, mark, mark.endOffset());
    return catalog.firstHoleFrom(mark.startOffset()) == null
        ? catalog
        : catalog(log, mark, entry -> entry.ageMs() >= RELIST_MS);
  }

  /** Finds the objects to search. */
  interface Spans {
    List<Catalog.Span> get() throws HistoryException;
  }

  /**
   * A search outlives its request, so a client that retries finds the result. That needs no
   * catalog, of which the cache may hold only some at a time.
   */
  Optional<TimestampedOffset> search(HistorySearch.Query query, Spans listed)
      throws HistoryException {
    Download<Optional<TimestampedOffset>> done = searches.find(query, RESULT_MS);
    if (done != null) {
      return done.get();
    }
    List<Catalog.Span> spans = listed.get();
    return searches
        .entry(
            query,
            entry -> entry.ageMs() >= RESULT_MS,
            reply -> {
              if (bucket.backlog(Bucket.Lane.SEARCH) >= MAX_SEARCHES) {
                reply.fail(new IOException("Too many searches by timestamp wait for the bucket."));
              } else {
                bucket.run(
                    Bucket.Lane.SEARCH, store -> new HistorySearch(query).run(store, spans), reply);
              }
            })
        .get();
  }

  private Catalog catalog(LogId log, TierMark mark, Predicate<Download<Catalog>> isOutdated)
      throws HistoryException {
    return catalogs
        .entry(
            log,
            isOutdated,
            reply ->
                bucket.run(
                    Bucket.Lane.INDEX,
                    store -> Catalog.of(mark, RemoteObject.list(store, log)),
                    reply))
        .get();
  }

  /** The most history in one response, so that a client which stops reading leaves room. */
  public int maxResponseBytes() {
    return (int) Math.min(Integer.MAX_VALUE, maxBytes / 4);
  }

  long nowMs() {
    return shard.clock().monotonicMs();
  }

  /** Saves the leader a listing after its own upload. */
  public void onCommitted(LogId log, RemoteObject object, TierMark extended) {
    catalogs.update(
        log,
        known ->
            known.holdsFor(extended, 0)
                    && known.mark().head() == object.parent()
                    && known.mark().endOffset() == object.startOffset()
                ? known.plus(object, extended)
                : known);
  }

  /** The span's object. A missing one is reported, and fails the read. */
  RemoteObject objectOf(LogId log, TierMark mark, Catalog.Span span) throws HistoryException {
    if (span.object() != null) {
      return span.object();
    }
    Catalog _ = catalog(log, mark, entry -> entry.ageMs() >= RELIST_MS);
    throw Download.failure(shard, badObjects.onMissing(log, span));
  }

  /** For offsets that the mark does not cover, as on a follower whose metadata is behind. */
  HistoryException notCovered(LogId log, long offset) {
    return Download.failure(
        shard,
        "Offset %d of %s is no longer on this broker, which does not know its object yet."
            .formatted(offset, log));
  }

  Footer footer(LogId log, RemoteObject object) throws HistoryException {
    return footerEntry(log, object).get();
  }

  private Download<Footer> footerEntry(LogId log, RemoteObject object) {
    return footers.entry(
        object,
        entry -> false,
        reply -> bucket.run(Bucket.Lane.INDEX, store -> Footer.read(store, log, object), reply));
  }

  /** Null while the footer is on its way. */
  @Nullable Footer footerSoon(LogId log, RemoteObject object) {
    return footerEntry(log, object).peek();
  }

  RangeCache ranges() {
    return ranges;
  }
}
