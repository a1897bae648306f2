package dev.tidemark.schemas.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.format.ParsedSchema;
import dev.tidemark.schemas.format.Referenced;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A JSON Schema of any draft from 4 to 2020-12. */
public final class JsonSchema implements ParsedSchema {
  private final JsonNode root;
  private final JsonDocuments documents;
  private volatile @Nullable JsonValidator validator;

  private JsonSchema(JsonNode root, JsonDocuments documents) {
    this.root = root;
    this.documents = documents;
  }

  public static ParsedSchema parse(String text, List<Referenced> referenced) {
    JsonNode root = JsonText.parse(text);
    return new JsonSchema(root, new JsonDocuments(root, referenced));
  }

  @Override
  public String canonicalText() {
    return root.toString();
  }

  @Override
  public String normalizedText() {
    return JsonText.sorted(root, Comparator.naturalOrder()).toString();
  }

  @Override
  public List<String> problemsReading(ParsedSchema writer) {
    JsonSchema other = (JsonSchema) writer;
    return new JsonCompatibility(other.documents, documents).problems(other.root, root);
  }

  @Override
  public Content decode(byte[] payload) throws IOException {
    String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(payload)).toString();
    return new Content(JsonText.parse(text).toString(), null);
  }

  @Override
  public byte[] encode(Content content) {
    JsonValidator known = validator;
    if (known == null) {
      known = new JsonValidator(documents);
      validator = known;
    }
    JsonNode value = JsonText.parse(content.json());
    known.check(value);
    return value.toString().getBytes(UTF_8);
  }
}
