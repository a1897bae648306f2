package dev.tidemark.protocol.request;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/**
 * A large request split into several requests of the same API, which keep the order of its entries
 * and refer to its frame. Immutable, so any thread may read it.
 */
public final class RequestSlices {
  /**
   * The most entries that a shard handles in one event, unless {@link RequestShape} overrides it.
   */
  public static final int MAX_ENTRIES = 1_000;

  /**
   * The size limit for a request without its records, since the heap holds several copies of that
   * part.
   */
  static final int MAX_BYTES = 16 << 20;

  private final RequestHeader header;
  private final List<Piece> slices;
  private final @Nullable DetachedRecords records;
  private final @Nullable ApiException excess;

  private RequestSlices(
      RequestHeader header,
      List<Piece> slices,
      @Nullable DetachedRecords records,
      @Nullable ApiException excess) {
    this.header = header;
    this.slices = slices;
    this.records = records;
    this.excess = excess;
  }

  static void checkBytes(int withoutRecords) {
    if (withoutRecords > MAX_BYTES) {
      throw new RequestLimitException(
          "the request has more than %d bytes that are not records; send several requests"
              .formatted(MAX_BYTES));
    }
  }

  /**
   * Splits the body, or throws {@link RequestLimitException} if the slices would repeat too many
   * bytes. {@code records} is null except for Produce.
   */
  static RequestSlices of(RequestHeader header, Outline body, @Nullable DetachedRecords records) {
    List<Piece> slices =
        split(body, RequestShape.of(header.apiKey()).sliceEntries(), header.headerVersion() >= 2);
    long repeatedBytes = slices.stream().mapToLong(one -> one.bytes).sum() - body.all().remaining();
    if (repeatedBytes > MAX_BYTES) {
      throw new RequestLimitException(
          "the fields that the request's slices share have more than %d bytes; send several requests"
              .formatted(MAX_BYTES));
    }
    return new RequestSlices(header, slices, records, null);
  }

  /** Returns the same slices, each of which fails with {@code cause}. */
  RequestSlices failingWith(ApiException cause) {
    return new RequestSlices(header, slices, records, cause);
  }

  public int count() {
    return slices.size();
  }

  /** Copies and parses one slice, and throws if it is malformed. Must run in the background. */
  public ReceivedRequest read(int index) {
    Piece slice = slices.get(index);
    ByteBuffer body = slice.parts.get(0).duplicate();
    if (slice.parts.size() > 1) {
      body = ByteBuffer.allocate(slice.bytes);
      for (ByteBuffer part : slice.parts) {
        body.put(part.duplicate());
      }
      body.flip();
    }
    ReceivedRequest received = ReceivedRequest.parseSlice(header, body, slice.bytes, count());
    if (records != null) {
      int recordBytes = records.attachTo((ProduceRequestData) received.body().data());
      received = received.withSize(slice.bytes + recordBytes);
    }
    int maxEntries = RequestShape.of(header.apiKey()).maxEntries();
    if (excess == null && slice.entries - 1 > maxEntries) {
      return received.failingWith(RequestLimitException.tooManyEntries(maxEntries).forEachEntry());
    }
    return excess == null ? received : received.failingWith(excess);
  }

  private static List<Piece> split(Outline struct, int maxEntries, boolean flexible) {
    Piece whole = new Piece();
    whole.append(struct.all(), true);
    whole.entries = struct.entries();
    if (struct.children().isEmpty() || whole.entries <= maxEntries) {
      return List.of(whole);
    }
    int ownEntries = struct.entries() - struct.children().stream().mapToInt(Outline::entries).sum();
    List<Piece> pieces = new ArrayList<>();
    Piece run = new Piece();
    for (Outline child : struct.children()) {
      for (Piece next : split(child, maxEntries, flexible)) {
        if (run.length > 0 && run.entries + next.entries > maxEntries) {
          pieces.add(run.within(struct, ownEntries, flexible));
          run = new Piece();
        }
        run.addEntry(next);
      }
    }
    pieces.add(run.within(struct, ownEntries, flexible));
    return Collections.unmodifiableList(pieces);
  }

  /** A struct with some of its array's entries, or a run of such entries. */
  private static final class Piece {
    private final List<ByteBuffer> parts = new ArrayList<>(1);
    private int frameEnd = -1; // where the last part ends, if it is a range of the frame
    private int bytes;
    private int entries;
    private int length;

    void addEntry(Piece entry) {
      entry.parts.forEach(part -> append(part, entry.parts.size() == 1));
      entries += entry.entries;
      length++;
    }

    /** Merges adjacent ranges, so that a slice takes little memory until it is read. */
    void append(ByteBuffer part, boolean isFrameRange) {
      if (isFrameRange && part.position() == frameEnd) {
        parts.get(parts.size() - 1).limit(part.limit());
      } else {
        parts.add(part);
      }
      frameEnd = isFrameRange ? part.limit() : -1;
      bytes += part.remaining();
    }

    Piece within(Outline struct, int ownEntries, boolean flexible) {
      Piece outer = new Piece();
      outer.append(struct.head(), false);
      outer.append(OutlineReader.encodeLength(length, flexible), false);
      parts.forEach(part -> outer.append(part, false));
      outer.append(struct.tail(), false);
      outer.entries = ownEntries + entries;
      return outer;
    }
  }
}
