package dev.tidemark.server.dashboard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.records.FetchedRecords;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;

/** A record as the console shows it: the JSON of a read, with its partition and transaction. */
record ShownRecord(ObjectNode json) {
  /** A multiple of 4, so that shortened Base64 stays valid. */
  private static final int MAX_CHARACTERS = 20_000;

  private static final int MAX_HEADER_CHARACTERS = 500;
  private static final int MAX_HEADERS = 40;
  private static final List<String> CONTENTS = List.of("key", "keyBase64", "value", "valueBase64");
  private static final String PROBLEM = "problem";

  /**
   * Decodes a batch's records from {@code startOffset} to {@code endOffset}. Those that exceed the
   * limits of a read, or are damaged, become one entry with the field {@code problem}.
   */
  static List<ShownRecord> of(
      FetchedBatches.Batch batch, int partition, long startOffset, long endOffset) {
    List<ShownRecord> records = new ArrayList<>();
    for (long offset = startOffset; offset < endOffset; ) {
      JsonNode read = read(batch, offset, (int) (endOffset - offset));
      if (read.has("error")) {
        ObjectNode gap = ((ObjectNode) read).objectNode();
        gap.put("offset", offset).put("timestamp", batch.maxTimestampMs());
        gap.put(PROBLEM, read.path("message").asText()).putArray("headers");
        records.add(new ShownRecord(gap));
      }
      read.path("records").forEach(one -> records.add(new ShownRecord((ObjectNode) one)));
      offset = Math.max(offset + 1, read.path("nextOffset").asLong());
    }
    records.removeIf(one -> one.offset() >= endOffset);
    for (ShownRecord one : records) {
      one.json.put("partition", partition);
      if (batch.visibility() != FetchedBatches.Visibility.READ) {
        one.json.put("transaction", batch.visibility().name());
      }
    }
    return records;
  }

  private static JsonNode read(FetchedBatches.Batch batch, long offset, int maxRecords) {
    try {
      return JsonReply.parse(
          HttpReply.json(
              HttpResponseStatus.OK,
              json -> FetchedRecords.write(json, batch.bytes().duplicate(), offset, maxRecords)));
    } catch (HttpException e) {
      if (e.status() != HttpResponseStatus.UNPROCESSABLE_ENTITY.code()) {
        throw e;
      }
      return JsonReply.parse(e.reply());
    }
  }

  long offset() {
    return json.path("offset").asLong();
  }

  long timestampMs() {
    return json.path("timestamp").asLong();
  }

  /** An unreadable record always matches, since it may have the text. */
  boolean matches(String lowerCaseText) {
    if (lowerCaseText.isEmpty() || json.has(PROBLEM) || contains(json, lowerCaseText)) {
      return true;
    }
    for (JsonNode header : json.path("headers")) {
      if (contains(header, lowerCaseText)) {
        return true;
      }
    }
    return false;
  }

  /** Binary content is searched as Latin-1, which finds the ASCII strings in it. */
  private static boolean contains(JsonNode holder, String lowerCaseText) {
    for (String field : CONTENTS) {
      String text = holder.path(field).textValue();
      if (text != null && field.endsWith("Base64")) {
        text = new String(Base64.getDecoder().decode(text), StandardCharsets.ISO_8859_1);
      }
      if (text != null && text.toLowerCase(Locale.ROOT).contains(lowerCaseText)) {
        return true;
      }
    }
    return false;
  }

  /** Bounds the record's size, and sets the field {@code shortened} if that removes something. */
  void shorten() {
    boolean isShortened = shorten(json, MAX_CHARACTERS);
    ArrayNode headers = (ArrayNode) json.path("headers");
    while (headers.size() > MAX_HEADERS) {
      headers.remove(headers.size() - 1);
      isShortened = true;
    }
    for (JsonNode header : headers) {
      isShortened |= shorten((ObjectNode) header, MAX_HEADER_CHARACTERS);
    }
    if (isShortened) {
      json.put("shortened", true);
    }
  }

  private static boolean shorten(ObjectNode holder, int maxCharacters) {
    boolean isShortened = false;
    for (String field : CONTENTS) {
      String text = holder.path(field).textValue();
      if (text != null && text.length() > maxCharacters) {
        holder.put(field, text.substring(0, maxCharacters));
        isShortened = true;
      }
    }
    return isShortened;
  }
}
