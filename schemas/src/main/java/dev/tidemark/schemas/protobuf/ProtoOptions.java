package dev.tidemark.schemas.protobuf;

import com.google.protobuf.DescriptorProtos.UninterpretedOption;
import com.google.protobuf.DescriptorProtos.UninterpretedOption.NamePart;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.TextFormat;
import com.squareup.wire.schema.internal.parser.OptionElement;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts options between a .proto file and a descriptor, by way of Protobuf's text format. One
 * that no import defines stays uninterpreted, and is printed again.
 */
final class ProtoOptions {
  private static final String OPTIONS = "options";
  private static final String UNINTERPRETED = "uninterpreted_option";

  private final ExtensionRegistry extensions = ExtensionRegistry.newInstance();
  private final Set<FileDescriptor> seen = new HashSet<>();

  /** Knows the custom options that the file and its imports define. */
  ProtoOptions(FileDescriptor file) {
    addExtensions(file);
  }

  private void addExtensions(FileDescriptor file) {
    if (!seen.add(file)) {
      return;
    }
    file.getDependencies().forEach(this::addExtensions);
    Stream.concat(
            file.getExtensions().stream(),
            ProtoFiles.messagesOf(file).values().stream()
                .flatMap(one -> one.getExtensions().stream()))
        .forEach(extension -> {
          if (extension.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            extensions.add(
                extension, DynamicMessage.getDefaultInstance(extension.getMessageType()));
          } else {
            extensions.add(extension);
          }
        });
  }

  static void addUninterpreted(Message.Builder owner, OptionElement option) {
    UninterpretedOption.Builder built = UninterpretedOption.newBuilder();
    OptionElement last = option;
    for (Object at = option; at instanceof OptionElement part; at = part.getValue()) {
      for (String name :
          part.isParenthesized()
              ? List.of(part.getName())
              : List.of(part.getName().split("\\.", -1))) {
        built.addNameBuilder().setNamePart(name).setIsExtension(part.isParenthesized());
      }
      last = part;
    }
    boolean isWord =
        last.getValue() instanceof String && last.getKind() != OptionElement.Kind.STRING;
    built.setAggregateValue(isWord ? last.getValue().toString() : literal(last.getValue()));
    Message.Builder options = owner.getFieldBuilder(fieldOf(owner, OPTIONS));
    options.addRepeatedField(fieldOf(options, UNINTERPRETED), built.build());
  }

  private static String literal(@Nullable Object value) {
    if (value instanceof Map<?, ?> fields) {
      return fields.entrySet().stream()
          .map(field -> field.getKey() + ": " + literal(field.getValue()))
          .collect(Collectors.joining(" ", "{ ", " }"));
    }
    if (value instanceof List<?> items) {
      return items.stream().map(ProtoOptions::literal).collect(Collectors.joining(", ", "[", "]"));
    }
    return value instanceof OptionElement.OptionPrimitive word
        ? word.getValue().toString()
        : quote(String.valueOf(value));
  }

  static String quote(String text) {
    return '"'
        + TextFormat.escapeDoubleQuotesAndBackslashes(text)
            .replace("\n", "\\n")
            .replace("\r", "\\r")
        + '"';
  }

  private static FieldDescriptor fieldOf(MessageOrBuilder message, String name) {
    return message.getDescriptorForType().findFieldByName(name);
  }

  /** Interprets the options of one element, whose names are relative to {@code scope}. */
  void interpret(Message.Builder owner, String scope) {
    FieldDescriptor field = fieldOf(owner, OPTIONS);
    if (!owner.hasField(field)) {
      return;
    }
    Message given = (Message) owner.getField(field);
    FieldDescriptor uninterpreted = fieldOf(given, UNINTERPRETED);
    Message.Builder options = given.toBuilder().clearField(uninterpreted);
    for (Object one : (List<?>) given.getField(uninterpreted)) {
      Message.Builder parsed = given.newBuilderForType();
      try {
        TextFormat.merge(asText((UninterpretedOption) one, scope), extensions, parsed);
        options.mergeFrom(parsed.buildPartial());
      } catch (TextFormat.ParseException e) {
        options.addRepeatedField(uninterpreted, one);
      }
    }
    // As bytes, custom options no longer belong to this linking of the file.
    owner.setField(field, reparsed(options.buildPartial(), ExtensionRegistry.getEmptyRegistry()));
  }

  private static Message reparsed(Message options, ExtensionRegistry known) {
    try {
      return options.getParserForType().parsePartialFrom(options.toByteString(), known);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("an option has a value of the wrong type", e);
    }
  }

  private String asText(UninterpretedOption option, String scope) {
    String text = option.getAggregateValue();
    for (int i = option.getNameCount() - 1; i >= 0; i--) {
      NamePart part = option.getName(i);
      text =
          (part.getIsExtension()
                  ? "[" + fullName(part.getNamePart(), scope) + "]"
                  : part.getNamePart())
              + ": "
              + text;
      text = i > 0 ? "{ " + text + " }" : text;
    }
    return text;
  }

  private String fullName(String name, String scope) {
    for (String at = scope;
        !at.isEmpty() && !name.startsWith(".");
        at = at.substring(0, Math.max(0, at.lastIndexOf('.')))) {
      if (extensions.findImmutableExtensionByName(at + "." + name) != null) {
        return at + "." + name;
      }
    }
    return name.replaceFirst("^\\.", "");
  }

  /** Each option of one element as {@code name = value}, in the order of their numbers. */
  List<String> print(Message owner) {
    List<String> printed = new ArrayList<>();
    Message options = (Message) owner.getField(fieldOf(owner, OPTIONS));
    if (options.getSerializedSize() == 0) {
      return printed;
    }
    reparsed(options, extensions)
        .getAllFields()
        .forEach((field, value) -> {
          for (Object one : field.isRepeated() ? (List<?>) value : List.of(value)) {
            printed.add(
                one instanceof UninterpretedOption kept
                    ? print(kept)
                    : nameOf(field, "(%s)") + " = " + print(field, one));
          }
        });
    return printed;
  }

  private static String print(UninterpretedOption option) {
    return option.getNameList().stream()
            .map(
                part -> part.getIsExtension() ? "(" + part.getNamePart() + ")" : part.getNamePart())
            .collect(Collectors.joining("."))
        + " = "
        + option.getAggregateValue();
  }

  private static String nameOf(FieldDescriptor field, String extensionFormat) {
    return field.isExtension() ? extensionFormat.formatted(field.getFullName()) : field.getName();
  }

  private static String print(FieldDescriptor field, Object value) {
    if (value instanceof Message message) {
      StringBuilder text = new StringBuilder("{ ");
      message
          .getAllFields()
          .forEach((inner, values) -> {
            for (Object one : inner.isRepeated() ? (List<?>) values : List.of(values)) {
              text.append(nameOf(inner, "[%s]")).append(": ").append(print(inner, one)).append(' ');
            }
          });
      return text.append('}').toString();
    }
    if (value instanceof String text) {
      return quote(text);
    }
    StringBuilder text = new StringBuilder();
    try {
      TextFormat.printer().printFieldValue(field, value, text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString();
  }
}
