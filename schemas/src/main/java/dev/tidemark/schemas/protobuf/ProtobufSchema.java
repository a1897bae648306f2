package dev.tidemark.schemas.protobuf;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.format.LimitedText;
import dev.tidemark.schemas.format.ParsedSchema;
import dev.tidemark.schemas.format.Referenced;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A Protobuf file. Text and Base64 descriptors both become a descriptor, from which the stored text
 * is printed, so a schema has one id whichever form a client sends.
 */
public final class ProtobufSchema implements ParsedSchema {
  /** An empty message takes two bytes in a record, and over a hundred in memory. */
  private static final int MAX_RECORD_BYTES = 256 << 10;

  private static final int MIN_TAG_AS_LENGTH = 4;

  private final FileDescriptor file;
  private final FileDescriptorProto proto;
  private final String text;

  private ProtobufSchema(ProtoFiles.Linked linked) {
    this.file = linked.file();
    this.proto = linked.proto();
    this.text = ProtoPrinter.print(proto, file);
  }

  public static ParsedSchema parse(String text, List<Referenced> referenced) {
    return new ProtobufSchema(new ProtoFiles(referenced).link("default", text));
  }

  @Override
  public String canonicalText() {
    return text;
  }

  @Override
  public String normalizedText() {
    return ProtoPrinter.print(ProtoOrder.normalized(proto), file);
  }

  @Override
  public String identity() {
    return ProtoPrinter.print(ProtoOrder.grouped(proto), file);
  }

  @Override
  public String serialized() {
    return Base64.getEncoder().encodeToString(proto.toByteArray());
  }

  @Override
  public List<String> problemsReading(ParsedSchema writer) {
    return ProtoCompatibility.problems(((ProtobufSchema) writer).file, file);
  }

  @Override
  public Content decode(byte[] payload) throws IOException {
    if (payload.length > MAX_RECORD_BYTES) {
      throw new IOException("Protobuf records are decoded up to " + MAX_RECORD_BYTES + " bytes");
    }
    CodedInputStream in = CodedInputStream.newInstance(payload);
    Descriptor type = readType(in);
    if (type == null) { // KafkaJS's client writes no indexes
      in = CodedInputStream.newInstance(payload);
      type = first();
    }
    LimitedText json = new LimitedText();
    JsonFormat.printer()
        .usingTypeRegistry(types())
        .preservingProtoFieldNames()
        .alwaysPrintFieldsWithNoPresence()
        .omittingInsignificantWhitespace()
        .appendTo(DynamicMessage.parseFrom(type, in), json);
    return new Content(json.toString(), type.equals(first()) ? null : type.getFullName());
  }

  /**
   * A record starts with the path of indexes to its message, where an empty path stands for the
   * first. Returns null for anything else: a field's tag would be a path of at least four.
   */
  private @Nullable Descriptor readType(CodedInputStream in) throws IOException {
    int length = in.isAtEnd() ? -1 : in.readSInt32();
    Descriptor type = length < 0 ? null : first();
    List<Descriptor> choices = file.getMessageTypes();
    for (int i = 0; i < length; i++) {
      int index = in.isAtEnd() ? -1 : in.readSInt32();
      if (index >= 0 && index < choices.size() && choices.get(index).getOptions().getMapEntry()) {
        // No record is a map's entry. Confluent's JavaScript client does not count them.
        choices = choices.stream().filter(one -> !one.getOptions().getMapEntry()).toList();
      }
      if (index < 0 || index >= choices.size()) {
        if (length < MIN_TAG_AS_LENGTH) {
          throw new IOException("it names a message that the schema lacks");
        }
        return null;
      }
      type = choices.get(index);
      choices = type.getNestedTypes();
    }
    return type;
  }

  @Override
  public byte[] encode(Content content) throws IOException {
    Descriptor type = content.messageType() == null ? first() : find(content.messageType());
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    try {
      JsonFormat.parser()
          .usingTypeRegistry(types())
          .merge(JsonText.parse(content.json()).toString(), message);
    } catch (InvalidProtocolBufferException e) {
      boolean hasChoice = content.messageType() == null && file.getMessageTypes().size() > 1;
      throw hasChoice
          ? new IOException(
              e.getMessage()
                  + ". For another than the first message, name it, as with --value-message",
              e)
          : e;
    }
    Deque<Integer> indexes = new ArrayDeque<>();
    for (Descriptor at = type; at != null && !type.equals(first()); at = at.getContainingType()) {
      indexes.addFirst(at.getIndex());
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.writeSInt32NoTag(indexes.size());
    for (int index : indexes) {
      out.writeSInt32NoTag(index);
    }
    message.build().writeTo(out);
    out.flush();
    return bytes.toByteArray();
  }

  private Descriptor first() throws IOException {
    if (file.getMessageTypes().isEmpty()) {
      throw new IOException("the schema has no message");
    }
    return file.getMessageTypes().get(0);
  }

  private Descriptor find(String name) throws IOException {
    Map<String, Descriptor> all = ProtoFiles.messagesOf(file);
    Descriptor type = all.getOrDefault(name, all.get(file.getPackage() + "." + name));
    if (type == null) {
      throw new IOException(
          "the schema has no message '%s', only %s".formatted(name, all.keySet()));
    }
    return type;
  }

  private JsonFormat.TypeRegistry types() {
    var types = JsonFormat.TypeRegistry.newBuilder().add(file.getMessageTypes());
    ProtoFiles.WELL_KNOWN.values().forEach(known -> types.add(known.getMessageTypes()));
    return types.build();
  }
}
