package dev.tidemark.schemas.protobuf;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.OneofDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.squareup.wire.Syntax;
import com.squareup.wire.schema.Field;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumConstantElement;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.ExtendElement;
import com.squareup.wire.schema.internal.parser.ExtensionsElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ProtoParser;
import com.squareup.wire.schema.internal.parser.ReservedElement;
import com.squareup.wire.schema.internal.parser.RpcElement;
import com.squareup.wire.schema.internal.parser.ServiceElement;
import com.squareup.wire.schema.internal.parser.TypeElement;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import kotlin.ranges.IntRange;

/**
 * Turns a .proto file into the descriptor that protoc's parser would make: its type names are still
 * relative, and its options are not interpreted.
 */
final class ProtoText {
  private static final Pattern STRING_OR_COMMENT =
      Pattern.compile(
          "(?s)\"(?:[^\"\\\\]++|\\\\.)*+\"?|'(?:[^'\\\\]++|\\\\.)*+'?|//[^\r\n]*+|/\\*.*?(?:\\*/|\\z)");
  private static final Pattern MAP = Pattern.compile("map<\\s*([^,\\s]+)\\s*,\\s*([^>\\s]+)\\s*>");
  private static final Comparator<Location> IN_FILE =
      Comparator.comparingInt(Location::getLine).thenComparingInt(Location::getColumn);
  private static final Map<String, FieldDescriptorProto.Type> SCALARS =
      Arrays.stream(FieldDescriptorProto.Type.values())
          .filter(type -> !Set.of("group", "message", "enum").contains(nameOf(type)))
          .collect(Collectors.toUnmodifiableMap(ProtoText::nameOf, type -> type));

  private final boolean isProto3;

  private ProtoText(boolean isProto3) {
    this.isProto3 = isProto3;
  }

  static String nameOf(FieldDescriptorProto.Type type) {
    return type.name().substring("TYPE_".length()).toLowerCase(Locale.ROOT);
  }

  static boolean isScalar(String type) {
    return SCALARS.containsKey(type);
  }

  static FileDescriptorProto.Builder parse(String text) {
    // Wire's parser refuses anything after a comment that follows a field.
    String bare =
        STRING_OR_COMMENT
            .matcher(text.replaceFirst("^\uFEFF", ""))
            .replaceAll(found ->
                found.group().startsWith("/")
                    ? found.group().replaceAll("[^\n]", " ")
                    : Matcher.quoteReplacement(found.group()));
    ProtoFileElement file = ProtoParser.Companion.parse(Location.get("the schema"), bare);
    return new ProtoText(file.getSyntax() == Syntax.PROTO_3).file(file);
  }

  private FileDescriptorProto.Builder file(ProtoFileElement element) {
    FileDescriptorProto.Builder file = FileDescriptorProto.newBuilder();
    if (isProto3) {
      file.setSyntax("proto3");
    }
    Optional.ofNullable(element.getPackageName()).ifPresent(file::setPackage);
    file.addAllDependency(element.getImports()).addAllDependency(element.getWeakImports());
    element
        .getPublicImports()
        .forEach(name -> file.addPublicDependency(file.getDependencyCount()).addDependency(name));
    for (TypeElement type : element.getTypes()) {
      if (type instanceof MessageElement message) {
        file.addMessageType(message(message));
      } else {
        file.addEnumType(enumeration((EnumElement) type));
      }
    }
    file.addAllExtension(extensions(element.getExtendDeclarations()));
    element.getServices().forEach(service -> file.addService(service(service)));
    return withOptions(file, element.getOptions());
  }

  private DescriptorProto message(MessageElement element) {
    if (!element.getGroups().isEmpty()
        || element.getOneOfs().stream().anyMatch(one -> !one.getGroups().isEmpty())) {
      throw new IllegalArgumentException("groups are not supported; use a nested message");
    }
    DescriptorProto.Builder message = DescriptorProto.newBuilder().setName(element.getName());
    // Records name their message by its index, so the order must be that of the file.
    Map<Location, FieldDescriptorProto.Builder> fields = new TreeMap<>(IN_FILE);
    Map<Location, DescriptorProto> nested = new TreeMap<>(IN_FILE);
    for (FieldElement field : element.getFields()) {
      Matcher map = MAP.matcher(field.getType());
      FieldDescriptorProto.Builder built = field(field);
      if (map.matches()) {
        DescriptorProto entry = mapEntry(field.getName(), map.group(1), map.group(2));
        nested.put(field.getLocation(), entry);
        built.setLabel(FieldDescriptorProto.Label.LABEL_REPEATED).setTypeName(entry.getName());
      }
      fields.put(field.getLocation(), built);
    }
    for (OneOfElement oneof : element.getOneOfs()) {
      int index = message.getOneofDeclCount();
      oneof
          .getFields()
          .forEach(field -> fields.put(field.getLocation(), field(field).setOneofIndex(index)));
      message.addOneofDecl(
          withOptions(
              OneofDescriptorProto.newBuilder().setName(oneof.getName()), oneof.getOptions()));
    }
    for (FieldDescriptorProto.Builder field : fields.values()) {
      if (field.getProto3Optional()) {
        field.setOneofIndex(message.getOneofDeclCount());
        message.addOneofDeclBuilder().setName("_" + field.getName());
      }
      message.addField(field);
    }
    for (TypeElement type : element.getNestedTypes()) {
      if (type instanceof MessageElement inner) {
        nested.put(inner.getLocation(), message(inner));
      } else {
        message.addEnumType(enumeration((EnumElement) type));
      }
    }
    message
        .addAllNestedType(nested.values())
        .addAllExtension(extensions(element.getExtendDeclarations()));
    addReserved(
        element.getReserveds(),
        message::addReservedName,
        (first, last) -> message.addReservedRangeBuilder().setStart(first).setEnd(last + 1));
    for (ExtensionsElement ranges : element.getExtensions()) {
      ranges.getValues().stream()
          .map(ProtoText::range)
          .forEach(range ->
              message
                  .addExtensionRangeBuilder()
                  .setStart(range.getFirst())
                  .setEnd(range.getLast() + 1));
    }
    boolean isEntry = element.getOptions().stream().anyMatch(ProtoText::marksEntry);
    if (isEntry) { // other registries print a descriptor's maps like this
      message.getOptionsBuilder().setMapEntry(true);
    }
    return withOptions(message, isEntry ? List.of() : element.getOptions()).build();
  }

  private static boolean marksEntry(OptionElement option) {
    return option.getName().equals("map_entry") && option.getValue().equals("true");
  }

  private static DescriptorProto mapEntry(String field, String keyType, String valueType) {
    DescriptorProto.Builder entry = DescriptorProto.newBuilder().setName(entryName(field));
    entry.addField(typed("key", 1, keyType)).addField(typed("value", 2, valueType));
    entry.getOptionsBuilder().setMapEntry(true);
    return entry.build();
  }

  static String entryName(String field) {
    return camelCase("_" + field) + "Entry";
  }

  /** The name that a field has in JSON by default. */
  static String camelCase(String name) {
    return Pattern.compile("_+(.?)")
        .matcher(name)
        .replaceAll(found -> found.group(1).toUpperCase(Locale.ROOT));
  }

  private static FieldDescriptorProto.Builder typed(String name, int number, String type) {
    FieldDescriptorProto.Builder field =
        FieldDescriptorProto.newBuilder()
            .setName(name)
            .setNumber(number)
            .setLabel(FieldDescriptorProto.Label.LABEL_OPTIONAL);
    return SCALARS.containsKey(type) ? field.setType(SCALARS.get(type)) : field.setTypeName(type);
  }

  private FieldDescriptorProto.Builder field(FieldElement element) {
    FieldDescriptorProto.Builder field =
        typed(element.getName(), element.getTag(), element.getType());
    if (element.getLabel() == Field.Label.REPEATED) {
      field.setLabel(FieldDescriptorProto.Label.LABEL_REPEATED);
    } else if (element.getLabel() == Field.Label.REQUIRED) {
      field.setLabel(FieldDescriptorProto.Label.LABEL_REQUIRED);
    } else if (element.getLabel() == Field.Label.OPTIONAL && isProto3) {
      field.setProto3Optional(true);
    }
    String value = element.getDefaultValue();
    if (value != null) {
      field.setDefaultValue(
          element.getType().equals("bytes")
              ? TextFormat.escapeBytes(value.getBytes(ISO_8859_1))
              : value);
    }
    Optional.ofNullable(element.getJsonName()).ifPresent(field::setJsonName);
    return withOptions(field, element.getOptions());
  }

  private List<FieldDescriptorProto> extensions(List<ExtendElement> blocks) {
    return blocks.stream()
        .flatMap(block ->
            block.getFields().stream().map(one -> field(one).setExtendee(block.getName()).build()))
        .toList();
  }

  private static EnumDescriptorProto enumeration(EnumElement element) {
    EnumDescriptorProto.Builder type = EnumDescriptorProto.newBuilder().setName(element.getName());
    for (EnumConstantElement value : element.getConstants()) {
      type.addValue(
          withOptions(
              EnumValueDescriptorProto.newBuilder()
                  .setName(value.getName())
                  .setNumber(value.getTag()),
              value.getOptions()));
    }
    addReserved(
        element.getReserveds(),
        type::addReservedName,
        (first, last) -> type.addReservedRangeBuilder().setStart(first).setEnd(last));
    return withOptions(type, element.getOptions()).build();
  }

  private static void addReserved(
      List<ReservedElement> all, Consumer<String> names, BiConsumer<Integer, Integer> ranges) {
    for (ReservedElement reserved : all) {
      for (Object value : reserved.getValues()) {
        if (value instanceof String name) {
          names.accept(name);
        } else {
          ranges.accept(range(value).getFirst(), range(value).getLast());
        }
      }
    }
  }

  private static IntRange range(Object value) {
    return value instanceof Integer one ? new IntRange(one, one) : (IntRange) value;
  }

  private static ServiceDescriptorProto.Builder service(ServiceElement element) {
    ServiceDescriptorProto.Builder service =
        ServiceDescriptorProto.newBuilder().setName(element.getName());
    for (RpcElement rpc : element.getRpcs()) {
      MethodDescriptorProto.Builder method =
          MethodDescriptorProto.newBuilder()
              .setName(rpc.getName())
              .setInputType(rpc.getRequestType())
              .setOutputType(rpc.getResponseType())
              .setClientStreaming(rpc.getRequestStreaming())
              .setServerStreaming(rpc.getResponseStreaming());
      service.addMethod(withOptions(method, rpc.getOptions()));
    }
    return withOptions(service, element.getOptions());
  }

  private static <B extends Message.Builder> B withOptions(B owner, List<OptionElement> options) {
    options.forEach(option -> ProtoOptions.addUninterpreted(owner, option));
    return owner;
  }
}
