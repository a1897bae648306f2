package dev.tidemark.metadata;

import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * What the controller has committed of a partition's history in the bucket. Only the object {@code
 * head} and its ancestors count, so an upload of a deposed leader is harmless. No replica's log may
 * start above the end offset.
 *
 * @param version rises by one with each commit, which compares it first
 * @param generation rises when the whole history is given up; objects carry it in their names
 * @param revision rises when the chain of objects changes other than by a new head
 * @param startOffset the log start offset that clients see; -1 while tiering is off
 * @param endOffset exclusive
 * @param lastEpoch the leader epoch of the last record, or -1
 * @param head the id of the newest object; 0 for none
 * @param owner the hash of the owner token under which the chain was last extended or checked
 */
public record TierMark(
    long version,
    int generation,
    int revision,
    long startOffset,
    long endOffset,
    int lastEpoch,
    long head,
    int owner,
    Summary summary) {
  public static final TierMark NONE = new TierMark(0, 0, 0, -1, -1, -1, 0, 0, Summary.EMPTY);

  private static final int FIELDS = 14;

  /**
   * What retention needs to know without a request to the bucket.
   *
   * @param oldestBytes the size of the oldest object; -1 if this summary may overstate the history
   * @param oldestMs the oldest object ages from this time, or from its later arrival
   * @param newestMs no record has a later timestamp, or arrived later
   * @param coldMs no record below {@code coldOffset} has a later timestamp. That offset follows the
   *     local start, so that a search among recent records needs no bucket.
   */
  public record Summary(
      long bytes, long oldestBytes, long oldestMs, long newestMs, long coldOffset, long coldMs) {
    public static final Summary EMPTY = new Summary(0, 0, -1, -1, -1, -1);

    public boolean isExact() {
      return oldestBytes >= 0;
    }

    public Summary plus(long objectBytes, long objectMs, long arrivalMs) {
      return new Summary(
          bytes + objectBytes,
          bytes == 0 ? objectBytes : oldestBytes,
          bytes == 0 ? objectMs : oldestMs,
          Math.max(newestMs, Math.max(objectMs, arrivalMs)),
          coldOffset,
          coldMs);
    }

    /** Takes the sizes from a listing. No listing lowers the bounds, since it may be wrong. */
    public Summary recounted(Summary listed) {
      return new Summary(
          listed.bytes,
          listed.oldestBytes,
          listed.oldestMs,
          Math.max(newestMs, listed.newestMs),
          coldOffset,
          coldMs);
    }

    private Summary coldBelow(long offset, long maxMs) {
      return new Summary(bytes, oldestBytes, oldestMs, newestMs, offset, maxMs);
    }

    private Summary inexact() {
      return new Summary(bytes, -1, oldestMs, newestMs, coldOffset, coldMs);
    }
  }

  public TierMark {
    if (startOffset > endOffset || (startOffset == endOffset) != (head == 0)) {
      throw new IllegalArgumentException(
          "a mark from %d to %d cannot have the head %x".formatted(startOffset, endOffset, head));
    }
  }

  public boolean isActive() {
    return startOffset >= 0;
  }

  /** Whether the bucket holds none of the partition's records. */
  public boolean isEmpty() {
    return startOffset == endOffset;
  }

  /** Gives up the records below {@code offset}, which may be beyond the end. */
  public TierMark startingAt(long offset) {
    if (offset <= startOffset) {
      return this;
    }
    return offset >= endOffset
        ? emptyAt(offset, generation)
        : withRange(revision, offset, endOffset, lastEpoch, head, summary.inexact());
  }

  /** Gives up the whole history, so that the log can start again at any offset, or -1 for none. */
  public TierMark restartedAt(long offset) {
    return emptyAt(offset, generation + 1);
  }

  private TierMark emptyAt(long offset, int inGeneration) {
    return new TierMark(
        version, inGeneration, revision, offset, offset, -1, 0, owner, Summary.EMPTY);
  }

  /** Adds an object whose parent is the head. */
  public TierMark extendedTo(long offset, int epoch, long objectId, Summary withObject) {
    return withRange(revision, startOffset, offset, epoch, objectId, withObject);
  }

  /** Ends the history at another offset, in the chain of {@code objectId}. */
  public TierMark endingAt(long offset, int epoch, long objectId) {
    return offset <= startOffset
        ? restartedAt(offset)
        : withRange(
            revision + 1,
            startOffset,
            offset,
            epoch,
            objectId,
            summary.inexact().coldBelow(-1, -1));
  }

  /** No record of the history below {@code offset} has a later timestamp. */
  public long newestMsBelow(long offset) {
    return offset <= summary.coldOffset ? summary.coldMs : summary.newestMs;
  }

  /** Local records with timestamps up to {@code maxMs} have left the disks. */
  public TierMark cooled(long fromOffset, long toOffset, long maxMs) {
    if (isEmpty()
        || toOffset <= Math.max(startOffset, summary.coldOffset)
        || toOffset > endOffset) {
      return this;
    }
    return withSummary(
        fromOffset <= Math.max(startOffset, summary.coldOffset)
            ? summary.coldBelow(toOffset, Math.max(summary.coldMs, maxMs))
            : summary.coldBelow(endOffset, summary.newestMs));
  }

  public TierMark withSummary(Summary changed) {
    return withRange(revision, startOffset, endOffset, lastEpoch, head, changed);
  }

  public TierMark ownedBy(int hash) {
    return new TierMark(
        version, generation, revision, startOffset, endOffset, lastEpoch, head, hash, summary);
  }

  /** This mark as the successor of the one from which it was derived. */
  public TierMark next() {
    return new TierMark(
        version + 1, generation, revision, startOffset, endOffset, lastEpoch, head, owner, summary);
  }

  private TierMark withRange(
      int inRevision, long start, long end, int epoch, long objectId, Summary changed) {
    return new TierMark(
        version, generation, inRevision, start, end, epoch, objectId, owner, changed);
  }

  /** The stored form: all numbers in their order, in base 36. Later releases may add more. */
  public String text() {
    return LongStream.of(
            version,
            generation,
            revision,
            startOffset,
            endOffset,
            lastEpoch,
            head,
            owner,
            summary.bytes,
            summary.oldestBytes,
            summary.oldestMs,
            summary.newestMs,
            summary.coldOffset,
            summary.coldMs)
        .mapToObj(number -> Long.toString(number, Character.MAX_RADIX))
        .collect(Collectors.joining(" "));
  }

  /** Throws {@link IllegalArgumentException} if the text is malformed. */
  public static TierMark parse(String text) {
    long[] n =
        Arrays.stream(text.split(" ", -1))
            .mapToLong(word -> Long.parseLong(word, Character.MAX_RADIX))
            .toArray();
    if (n.length < FIELDS) {
      throw new IllegalArgumentException("'%s' is not a mark".formatted(text));
    }
    Summary summary = new Summary(n[8], n[9], n[10], n[11], n[12], n[13]);
    return new TierMark(
        n[0], (int) n[1], (int) n[2], n[3], n[4], (int) n[5], n[6], (int) n[7], summary);
  }
}
