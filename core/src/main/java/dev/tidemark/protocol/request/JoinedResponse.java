package dev.tidemark.protocol.request;

import dev.tidemark.env.OutboundFrame;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Joins the encoded responses to {@link RequestSlices}. Entries keep their order, and a topic or
 * group that spans slices gets one entry. The other fields come from the first slice that failed,
 * or else from the last slice, which has the latest throttle time.
 */
public final class JoinedResponse {
  private final List<JoinedResponse> entries = new ArrayList<>();
  // A tree map, because clients choose these keys and a hash map would compare colliding buffers
  // one by one.
  private final Map<ByteBuffer, JoinedResponse> byHead = new TreeMap<>();
  private Outline struct;

  private JoinedResponse(Outline first) {
    this.struct = first;
    add(first);
  }

  /**
   * Joins the frames, which include their length prefix and hold no records. Must run in the
   * background.
   */
  public static OutboundFrame of(RequestHeader request, List<ByteBuffer> frames) {
    JoinedResponse joined = new JoinedResponse(outline(request, frames.get(0)));
    frames.subList(1, frames.size()).forEach(frame -> joined.add(outline(request, frame)));
    boolean flexible = request.headerVersion() >= 2;
    ByteBuffer header = joined.struct.bytes().duplicate().limit(joined.struct.start()).position(0);
    int[] size = {header.remaining()};
    joined.write(flexible, part -> size[0] += part.remaining());
    ByteBuffer frame = ByteBuffer.allocate(size[0]).put(header);
    joined.write(flexible, frame::put);
    frame.putInt(0, size[0] - Integer.BYTES).flip();
    return OutboundFrame.of(List.of(new OutboundFrame.Bytes(frame)));
  }

  private static Outline outline(RequestHeader request, ByteBuffer frame) {
    ApiKeys api = request.apiKey();
    short version = request.apiVersion();
    OutlineReader reader =
        new OutlineReader(frame.slice().position(Integer.BYTES), Integer.MAX_VALUE, Long.MAX_VALUE);
    reader.skipStruct(ResponseHeaderData.SCHEMAS[api.responseHeaderVersion(version)]);
    return reader.read(
        api.messageType.responseSchemas()[version], RequestShape.of(api).sliceDepth());
  }

  private void add(Outline next) {
    if (!struct.failed()) {
      struct = next;
    }
    int before = entries.size();
    for (Outline child : next.children()) {
      JoinedResponse earlier = child.hasArray() ? byHead.get(child.head()) : null;
      if (earlier == null) {
        entries.add(new JoinedResponse(child));
      } else {
        earlier.add(child);
      }
    }
    // Index the new entries only now, so that a key repeated within one slice keeps both of its
    // entries.
    for (JoinedResponse entry : entries.subList(before, entries.size())) {
      if (entry.struct.hasArray()) {
        byHead.put(entry.struct.head(), entry);
      }
    }
  }

  private void write(boolean flexible, Consumer<ByteBuffer> out) {
    if (entries.isEmpty()) {
      out.accept(struct.all());
      return;
    }
    out.accept(struct.head());
    out.accept(OutlineReader.encodeLength(entries.size(), flexible));
    entries.forEach(entry -> entry.write(flexible, out));
    out.accept(struct.tail());
  }
}
