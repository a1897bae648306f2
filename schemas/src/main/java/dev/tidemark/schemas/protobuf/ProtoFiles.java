package dev.tidemark.schemas.protobuf;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import com.google.protobuf.AnyProto;
import com.google.protobuf.ApiProto;
import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DurationProto;
import com.google.protobuf.EmptyProto;
import com.google.protobuf.FieldMaskProto;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.SourceContextProto;
import com.google.protobuf.StructProto;
import com.google.protobuf.TimestampProto;
import com.google.protobuf.TypeProto;
import com.google.protobuf.WrappersProto;
import dev.tidemark.schemas.format.Referenced;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Links a file with its imports, which are its references or the files that clients take as known.
 */
final class ProtoFiles {
  static final Map<String, FileDescriptor> WELL_KNOWN =
      Stream.of(
              AnyProto.getDescriptor(),
              ApiProto.getDescriptor(),
              DescriptorProtos.getDescriptor(),
              DurationProto.getDescriptor(),
              EmptyProto.getDescriptor(),
              FieldMaskProto.getDescriptor(),
              SourceContextProto.getDescriptor(),
              StructProto.getDescriptor(),
              TimestampProto.getDescriptor(),
              TypeProto.getDescriptor(),
              WrappersProto.getDescriptor())
          .collect(Collectors.toUnmodifiableMap(FileDescriptor::getName, file -> file));

  private static final Pattern GOOGLE_TYPE = Pattern.compile("google/type/\\w+\\.proto");
  private static final Pattern CONFLUENT =
      Pattern.compile("confluent/(?:(meta)|types?/(decimal))\\.proto");
  private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/]+={0,2}");
  private static final int MAX_DEPTH = 30;

  private final Map<String, String> texts = new HashMap<>();
  private final Map<String, FileDescriptor> linked = new HashMap<>(WELL_KNOWN);
  private final Set<String> entered = new HashSet<>();

  /** {@code proto} has full type names and interpreted options, as protoc writes them. */
  record Linked(FileDescriptor file, FileDescriptorProto proto) {}

  ProtoFiles(List<Referenced> referenced) {
    referenced.forEach(one -> texts.put(one.name(), one.text()));
  }

  Linked link(String name, String text) {
    FileDescriptorProto.Builder proto = read(text).setName(name).clearSourceCodeInfo();
    if (proto.hasEdition()) {
      throw new IllegalArgumentException("editions are not supported; use proto2 or proto3");
    }
    FileDescriptor[] imports =
        proto.getDependencyList().stream().map(this::imported).toArray(FileDescriptor[]::new);
    try {
      FileDescriptor file = FileDescriptor.buildFrom(proto.build(), imports);
      ProtoResolution.resolve(proto, file);
      // Options such as packed take effect only now.
      FileDescriptorProto resolved = proto.build();
      return new Linked(FileDescriptor.buildFrom(resolved, imports), resolved);
    } catch (DescriptorValidationException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  private static FileDescriptorProto.Builder read(String text) {
    if (text.isBlank()) {
      throw new IllegalArgumentException("it is empty");
    }
    if (!BASE64.matcher(text.strip()).matches()) {
      return ProtoText.parse(text);
    }
    try {
      return FileDescriptorProto.parseFrom(Base64.getDecoder().decode(text.strip())).toBuilder();
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "it is neither a .proto file nor a descriptor in Base64", e);
    }
  }

  private FileDescriptor imported(String name) {
    FileDescriptor known = linked.get(name);
    if (known != null) {
      return known;
    }
    if (!entered.add(name)) {
      throw new IllegalArgumentException("its imports are circular: '" + name + "' needs itself");
    }
    FileDescriptor file =
        link(name, texts.containsKey(name) ? texts.get(name) : bundled(name)).file();
    linked.put(name, file);
    return file;
  }

  private static String bundled(String name) {
    Matcher confluent = CONFLUENT.matcher(name);
    String resource =
        confluent.matches()
            ? requireNonNullElse(confluent.group(1), "decimal") + ".proto"
            : GOOGLE_TYPE.matcher(name).matches() ? "/" + name : null;
    try (InputStream in =
        resource == null ? null : ProtoFiles.class.getResourceAsStream(resource)) {
      if (in == null) {
        throw new IllegalArgumentException(
            "the import '%s' is not among its references. Register that file, and list it as a reference named '%1$s'"
                .formatted(name));
      }
      return new String(in.readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A file's messages by full name, also the nested ones, but not the entries of maps. */
  static Map<String, Descriptor> messagesOf(FileDescriptor file) {
    Map<String, Descriptor> all = new LinkedHashMap<>();
    addMessages(file.getMessageTypes(), all, 0);
    return all;
  }

  private static void addMessages(
      List<Descriptor> messages, Map<String, Descriptor> all, int depth) {
    for (Descriptor message : messages) {
      if (depth > MAX_DEPTH) {
        throw new IllegalArgumentException(
            "its messages are nested more than " + MAX_DEPTH + " deep");
      }
      if (!message.getOptions().getMapEntry()) {
        all.put(message.getFullName(), message);
        addMessages(message.getNestedTypes(), all, depth + 1);
      }
    }
  }
}
