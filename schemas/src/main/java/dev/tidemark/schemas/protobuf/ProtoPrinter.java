package dev.tidemark.schemas.protobuf;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.OneofDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Prints a resolved descriptor as a .proto file that gives the same descriptor again. */
final class ProtoPrinter {
  private static final int MAX_FIELD_NUMBER = (1 << 29) - 1;

  private final StringBuilder out = new StringBuilder();
  private final FileDescriptorProto file;
  private final ProtoOptions options;
  private final ProtoNames names;
  private int depth;

  private ProtoPrinter(FileDescriptorProto file, FileDescriptor linked) {
    this.file = file;
    this.options = new ProtoOptions(linked);
    this.names = new ProtoNames(linked);
  }

  /** {@code file} may order the declarations of {@code linked} differently. */
  static String print(FileDescriptorProto file, FileDescriptor linked) {
    ProtoPrinter printer = new ProtoPrinter(file, linked);
    printer.file();
    return printer.out.toString();
  }

  private void file() {
    String scope = file.getPackage();
    line("syntax = \"%s\";".formatted(isProto3() ? "proto3" : "proto2"));
    if (!scope.isEmpty()) {
      line("package " + scope + ";");
    }
    out.append(file.getDependencyCount() > 0 ? "\n" : "");
    Set<Integer> exported = new HashSet<>(file.getPublicDependencyList());
    for (boolean isPublic : new boolean[] {false, true}) {
      IntStream.range(0, file.getDependencyCount())
          .filter(i -> exported.contains(i) == isPublic)
          .forEach(i ->
              line(
                  (isPublic ? "import public " : "import ")
                      + ProtoOptions.quote(file.getDependency(i))
                      + ";"));
    }
    out.append(options.print(file).isEmpty() ? "" : "\n");
    optionLines(file);
    out.append('\n');
    file.getMessageTypeList().forEach(one -> message(one, scope));
    file.getEnumTypeList().forEach(this::enumeration);
    file.getExtensionList().forEach(one -> extension(one, scope));
    file.getServiceList().forEach(one -> service(one, scope));
  }

  private boolean isProto3() {
    return file.getSyntax().equals("proto3");
  }

  private void message(DescriptorProto message, String outer) {
    String scope = outer.isEmpty() ? message.getName() : outer + "." + message.getName();
    open("message " + message.getName(), message);
    message
        .getReservedRangeList()
        .forEach(one -> line("reserved " + range(one.getStart(), one.getEnd() - 1) + ";"));
    message
        .getReservedNameList()
        .forEach(name -> line("reserved " + ProtoOptions.quote(name) + ";"));
    message
        .getExtensionRangeList()
        .forEach(one -> line("extensions " + range(one.getStart(), one.getEnd() - 1) + ";"));
    Map<String, DescriptorProto> entries = mapEntries(message, scope);
    Deque<DescriptorProto> nested = new ArrayDeque<>(message.getNestedTypeList());
    Map<Integer, List<FieldDescriptorProto>> oneofs =
        message.getFieldList().stream()
            .filter(ProtoOrder::isInOneof)
            .collect(Collectors.groupingBy(FieldDescriptorProto::getOneofIndex));
    Set<String> entryNames =
        entries.values().stream().map(DescriptorProto::getName).collect(Collectors.toSet());
    for (FieldDescriptorProto field : message.getFieldList()) {
      DescriptorProto entry = entries.get(field.getName());
      if (entry != null) {
        // A map's entry takes a position among the nested messages.
        while (entryNames.contains(entry.getName()) && !nested.isEmpty()) {
          DescriptorProto next = nested.remove();
          if (!entryNames.remove(next.getName())) {
            message(next, scope);
          }
        }
        field(
            "map<%s, %s>".formatted(type(entry.getField(0), scope), type(entry.getField(1), scope)),
            field);
      } else if (!ProtoOrder.isInOneof(field)) {
        field(label(field) + type(field, scope), field);
      } else if (oneofs.containsKey(field.getOneofIndex())) {
        OneofDescriptorProto oneof = message.getOneofDecl(field.getOneofIndex());
        open("oneof " + oneof.getName(), oneof);
        oneofs.remove(field.getOneofIndex()).forEach(member -> field(type(member, scope), member));
        close();
      }
    }
    nested.forEach(one -> message(one, scope));
    message.getEnumTypeList().forEach(this::enumeration);
    message.getExtensionList().forEach(one -> extension(one, scope));
    close();
  }

  /** The entry types of the map fields, by field name. */
  private static Map<String, DescriptorProto> mapEntries(DescriptorProto message, String scope) {
    Map<String, DescriptorProto> byType = new HashMap<>();
    message.getNestedTypeList().stream()
        .filter(one -> one.getOptions().getMapEntry() && one.getFieldCount() == 2)
        .forEach(one -> byType.put("." + scope + "." + one.getName(), one));
    Map<String, DescriptorProto> byField = new HashMap<>();
    for (FieldDescriptorProto field : message.getFieldList()) {
      DescriptorProto entry = byType.get(field.getTypeName());
      if (entry != null && entry.getName().equals(ProtoText.entryName(field.getName()))) {
        byField.put(field.getName(), entry);
      }
    }
    return byField;
  }

  private String label(FieldDescriptorProto field) {
    return switch (field.getLabel()) {
      case LABEL_REPEATED -> "repeated ";
      case LABEL_REQUIRED -> "required ";
      case LABEL_OPTIONAL -> isProto3() && !field.getProto3Optional() ? "" : "optional ";
    };
  }

  private String type(FieldDescriptorProto field, String scope) {
    return field.hasTypeName()
        ? names.shortest(field.getTypeName(), scope)
        : ProtoText.nameOf(field.getType());
  }

  private void field(String type, FieldDescriptorProto field) {
    List<String> all = new ArrayList<>();
    if (field.hasDefaultValue()) {
      all.add(
          "default = "
              + switch (field.getType()) {
                case TYPE_STRING -> ProtoOptions.quote(field.getDefaultValue());
                case TYPE_BYTES -> '"' + field.getDefaultValue() + '"';
                default -> field.getDefaultValue();
              });
    }
    if (field.hasJsonName()) {
      all.add("json_name = " + ProtoOptions.quote(field.getJsonName()));
    }
    all.addAll(options.print(field));
    numbered(type + " " + field.getName(), field.getNumber(), all);
  }

  private void extension(FieldDescriptorProto field, String scope) {
    line("extend " + names.shortest(field.getExtendee(), scope) + " {");
    depth++;
    field(label(field) + type(field, scope), field);
    close();
  }

  private void enumeration(EnumDescriptorProto type) {
    open("enum " + type.getName(), type);
    type.getReservedRangeList()
        .forEach(one -> line("reserved " + range(one.getStart(), one.getEnd()) + ";"));
    type.getReservedNameList().forEach(name -> line("reserved " + ProtoOptions.quote(name) + ";"));
    type.getValueList()
        .forEach(value -> numbered(value.getName(), value.getNumber(), options.print(value)));
    close();
  }

  private void service(ServiceDescriptorProto service, String scope) {
    open("service " + service.getName(), service);
    for (MethodDescriptorProto method : service.getMethodList()) {
      open(
          "rpc %s (%s%s) returns (%s%s)"
              .formatted(
                  method.getName(),
                  method.getClientStreaming() ? "stream " : "",
                  names.shortest(method.getInputType(), scope),
                  method.getServerStreaming() ? "stream " : "",
                  names.shortest(method.getOutputType(), scope)),
          method);
      close();
    }
    close();
  }

  private static String range(int first, int last) {
    return first == last
        ? Integer.toString(first)
        : first + " to " + (last >= MAX_FIELD_NUMBER ? "max" : last);
  }

  private void numbered(String declaration, int number, List<String> all) {
    line(
        declaration
            + " = "
            + number
            + (all.isEmpty() ? "" : " [" + String.join(", ", all) + "]")
            + ";");
  }

  private void open(String declaration, Message owner) {
    line(declaration + " {");
    depth++;
    optionLines(owner);
  }

  private void close() {
    depth--;
    line("}");
  }

  private void optionLines(Message owner) {
    options.print(owner).forEach(option -> line("option " + option + ";"));
  }

  private void line(String text) {
    out.append("  ".repeat(depth)).append(text).append('\n');
  }
}
