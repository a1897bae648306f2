package dev.tidemark.server.dashboard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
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

  static ShownRecord unreadable(long offset, long timestampMs, String problem) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    json.put("offset", offset)
        .put("timestamp", timestampMs)
        .put(PROBLEM, problem)
        .putArray("headers");
    return new ShownRecord(json);
  }

  long offset() {
    return json.path("offset").asLong();
  }

  boolean isAborted() {
    return json.path("transaction").asText().equals(FetchedBatches.Visibility.ABORTED.name());
  }

  long timestampMs() {
    return json.path("timestamp").asLong();
  }

  /**
   * The form in which texts are compared. The page shows JSON with a space after each name, and
   * users search for what they see.
   */
  static String searchable(String text) {
    return text.toLowerCase(Locale.ROOT).replace("\": ", "\":");
  }

  /**
   * {@code search} is {@linkplain #searchable}. An unreadable record always matches, since it may
   * have the text.
   */
  boolean matches(String search) {
    if (search.isEmpty() || json.has(PROBLEM) || contains(json, search)) {
      return true;
    }
    for (JsonNode header : json.path("headers")) {
      if (contains(header, search)) {
        return true;
      }
    }
    return false;
  }

  /** Binary content is searched as Latin-1, which finds the ASCII strings in it. */
  private static boolean contains(JsonNode holder, String search) {
    for (String field : CONTENTS) {
      String text = holder.path(field).textValue();
      if (text != null && field.endsWith("Base64")) {
        text = new String(Base64.getDecoder().decode(text), StandardCharsets.ISO_8859_1);
      }
      if (text != null && searchable(text).contains(search)) {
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
