package dev.tidemark.schemas.protobuf;

import static java.util.Objects.requireNonNullElse;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The rules of "Updating a message type" in Protobuf's language guide. Fields match by number. */
final class ProtoCompatibility {
  /** The types of each set have the same encoding. */
  private static final List<Set<FieldDescriptor.Type>> INTERCHANGEABLE =
      List.of(
          EnumSet.of(
              FieldDescriptor.Type.INT32,
              FieldDescriptor.Type.UINT32,
              FieldDescriptor.Type.INT64,
              FieldDescriptor.Type.UINT64,
              FieldDescriptor.Type.BOOL,
              FieldDescriptor.Type.ENUM),
          EnumSet.of(FieldDescriptor.Type.SINT32, FieldDescriptor.Type.SINT64),
          EnumSet.of(FieldDescriptor.Type.STRING, FieldDescriptor.Type.BYTES),
          EnumSet.of(FieldDescriptor.Type.FIXED32, FieldDescriptor.Type.SFIXED32),
          EnumSet.of(FieldDescriptor.Type.FIXED64, FieldDescriptor.Type.SFIXED64));

  private final List<String> problems = new ArrayList<>();
  private final Set<List<Descriptor>> seen = new HashSet<>();
  private final Deque<List<Descriptor>> pending = new ArrayDeque<>();

  private ProtoCompatibility() {}

  static List<String> problems(FileDescriptor writer, FileDescriptor reader) {
    if (!writer.getPackage().equals(reader.getPackage())) {
      return List.of(
          "the package: '%s' cannot be read as '%s'"
              .formatted(writer.getPackage(), reader.getPackage()));
    }
    ProtoCompatibility check = new ProtoCompatibility();
    Map<String, Descriptor> known = ProtoFiles.messagesOf(reader);
    ProtoFiles.messagesOf(writer)
        .forEach((name, written) -> {
          Descriptor read = known.get(name);
          if (read == null) {
            check.problems.add("message '" + name + "': the reader lacks it");
          } else {
            check.compareLater(written, read);
          }
        });
    while (!check.pending.isEmpty()) {
      List<Descriptor> pair = check.pending.remove();
      check.compare(pair.get(0), pair.get(1));
    }
    return check.problems;
  }

  private void compareLater(Descriptor writer, Descriptor reader) {
    if (seen.add(List.of(writer, reader))) {
      pending.add(List.of(writer, reader));
    }
  }

  private void report(FieldDescriptor field, String rule) {
    problems.add(
        "field '%s' (number %d): %s".formatted(field.getFullName(), field.getNumber(), rule));
  }

  private void compare(Descriptor writer, Descriptor reader) {
    Set<String> oneofs =
        reader.getRealOneofs().stream().map(OneofDescriptor::getName).collect(Collectors.toSet());
    for (FieldDescriptor written : writer.getFields()) {
      FieldDescriptor read = reader.findFieldByNumber(written.getNumber());
      OneofDescriptor oneof = written.getRealContainingOneof();
      if (oneof != null && oneofs.contains(oneof.getName()) && !isIn(read, oneof.getName())) {
        report(
            written,
            "the reader's oneof '" + oneof.getName() + "' lacks it, and would seem not to be set");
      }
      if (read != null) {
        compare(written, read);
      } else if (written.isRequired()) {
        report(written, "a required field cannot be added or removed");
      }
    }
    for (FieldDescriptor read : reader.getFields()) {
      if (read.isRequired() && writer.findFieldByNumber(read.getNumber()) == null) {
        report(read, "a required field cannot be added or removed");
      }
    }
    reader.getRealOneofs().forEach(oneof -> compare(writer, oneof));
  }

  private static boolean isIn(@Nullable FieldDescriptor field, String oneof) {
    return field != null
        && field.getRealContainingOneof() != null
        && field.getRealContainingOneof().getName().equals(oneof);
  }

  /** A reader keeps only one member of a oneof, so the writer must not set two. */
  private void compare(Descriptor writer, OneofDescriptor oneof) {
    Set<Object> independent = new HashSet<>();
    for (FieldDescriptor member : oneof.getFields()) {
      FieldDescriptor written = writer.findFieldByNumber(member.getNumber());
      if (written != null
          && independent.add(requireNonNullElse(written.getRealContainingOneof(), written))
          && independent.size() > 1) {
        report(
            member,
            "the writer can set it together with another member of the reader's oneof '"
                + oneof.getName()
                + "'");
      }
    }
  }

  private void compare(FieldDescriptor written, FieldDescriptor read) {
    if (written.isRequired() != read.isRequired()) {
      report(read, "a field cannot start or stop being required");
    }
    boolean areMaps = written.isMapField() && read.isMapField();
    if (areMaps
        || (written.getType() == FieldDescriptor.Type.MESSAGE
            && typeOf(written).equals(typeOf(read)))) {
      compareLater(written.getMessageType(), read.getMessageType());
    } else if (written.getType() == FieldDescriptor.Type.MESSAGE
        || !areInterchangeable(written.getType(), read.getType())) {
      report(read, "%s cannot be read as %s".formatted(typeOf(written), typeOf(read)));
    } else if (written.isRepeated() != read.isRepeated()
        && (written.isPackable() || read.isPackable())
        && (isLabeled(written) && isLabeled(read))) {
      report(read, "a number cannot change between optional and repeated");
    }
  }

  /** Confluent's registry lets a number without a label become repeated, and so does this one. */
  private static boolean isLabeled(FieldDescriptor field) {
    return field.isRepeated() || (field.hasPresence() && field.getRealContainingOneof() == null);
  }

  private static boolean areInterchangeable(
      FieldDescriptor.Type written, FieldDescriptor.Type read) {
    return written == read
        || INTERCHANGEABLE.stream().anyMatch(set -> set.contains(written) && set.contains(read));
  }

  private static String typeOf(FieldDescriptor field) {
    return field.getType() == FieldDescriptor.Type.MESSAGE
        ? "message " + field.getMessageType().getFullName()
        : ProtoText.nameOf(field.getType().toProto());
  }
}
