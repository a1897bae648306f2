package dev.tidemark.schemas.protobuf;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import java.util.HashSet;
import java.util.Set;

/** Shortens type names by Protobuf's scoping rules. */
final class ProtoNames {
  private static final Set<String> KEYWORDS =
      Set.of(
          "message",
          "enum",
          "oneof",
          "option",
          "reserved",
          "extend",
          "extensions",
          "optional",
          "required",
          "repeated",
          "map",
          "group",
          "stream");

  private final Set<String> symbols = new HashSet<>();
  private final Set<FileDescriptor> seen = new HashSet<>();
  private final String ownPackage;

  ProtoNames(FileDescriptor file) {
    this.ownPackage = file.getPackage();
    add(file);
  }

  private void add(FileDescriptor file) {
    if (seen.add(file)) {
      file.getDependencies().forEach(this::add);
      for (String name = file.getPackage(); !name.isEmpty(); name = parentOf(name)) {
        symbols.add(name);
      }
      file.getEnumTypes().forEach(one -> symbols.add(one.getFullName()));
      file.getServices().forEach(one -> symbols.add(one.getFullName()));
      file.getMessageTypes().forEach(this::add);
    }
  }

  private void add(Descriptor message) {
    symbols.add(message.getFullName());
    message.getEnumTypes().forEach(one -> symbols.add(one.getFullName()));
    message.getNestedTypes().forEach(this::add);
  }

  /**
   * Leaves out the enclosing messages and the file's own package, unless the rest would mean
   * something else. {@code absolute} starts with a dot.
   */
  String shortest(String absolute, String scope) {
    String name = absolute.substring(1);
    for (String at = scope;
        at.length() >= ownPackage.length() && !at.isEmpty();
        at = parentOf(at)) {
      if (name.startsWith(at + ".") && isFoundIn(at, name.substring(at.length() + 1), scope)) {
        return name.substring(at.length() + 1);
      }
    }
    return isFoundIn("", name, scope) ? name : absolute;
  }

  /** A name is looked up by its first part, from the innermost scope outwards. */
  private boolean isFoundIn(String expected, String name, String scope) {
    String first = name.split("\\.", -1)[0];
    for (String at = scope; !at.equals(expected); at = parentOf(at)) {
      if (symbols.contains(at + "." + first)) {
        return false;
      }
    }
    return !KEYWORDS.contains(name) && !ProtoText.isScalar(name);
  }

  private static String parentOf(String name) {
    return name.substring(0, Math.max(0, name.lastIndexOf('.')));
  }
}
