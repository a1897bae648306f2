package dev.tidemark.server.records;

import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.server.http.HttpReply;
import io.netty.handler.codec.http.HttpResponseStatus;
import org.jspecify.annotations.Nullable;

/**
 * The response to one read.
 *
 * @param next the read that continues after it
 */
record RecordPage(
    HttpReply reply, int count, ReadRequest next, long lastStableOffset, long highWatermark) {
  boolean isEmpty() {
    return count == 0;
  }

  static RecordPage of(
      ReadRequest request, Served served, int brokerId, @Nullable SchemaDecoding decoding) {
    request.requireSameTopic(served.position());
    RecordsJson[] records = new RecordsJson[1];
    HttpReply reply =
        HttpReply.json(
            HttpResponseStatus.OK,
            json -> {
              records[0] = new RecordsJson(json, request, served).with(decoding);
              records[0].write();
              json.writeStringField("consistency", request.consistency());
              json.writeObjectField(
                  "stalenessMs", served.stalenessMs() < 0 ? null : served.stalenessMs());
              json.writeNumberField("broker", brokerId);
              json.writeNumberField("leaderEpoch", served.leaderEpoch());
              json.writeNumberField("logStartOffset", served.logStartOffset());
              json.writeNumberField("highWatermark", served.highWatermark());
              json.writeNumberField("lastStableOffset", served.stable().lastStableOffset());
            });
    RecordsJson written = records[0];
    return new RecordPage(
        reply,
        written.count(),
        request.from(written.nextOffset(), written.position()),
        served.stable().lastStableOffset(),
        served.highWatermark());
  }
}
