package dev.tidemark.schemas.protobuf;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Reorders a file's declarations where the order has no meaning. */
final class ProtoOrder {
  private ProtoOrder() {}

  /**
   * Moves each oneof after the plain fields, and the entries of maps after the nested messages.
   * Other registries store files like that, and their clients' descriptors must still match.
   */
  static FileDescriptorProto grouped(FileDescriptorProto file) {
    FileDescriptorProto.Builder copy = file.toBuilder();
    forEachMessage(
        copy.getMessageTypeBuilderList(),
        message -> {
          sortFields(
              message,
              Comparator.comparingInt(field -> isInOneof(field) ? field.getOneofIndex() : -1));
          List<DescriptorProto> nested =
              sorted(
                  message.getNestedTypeList(),
                  Comparator.comparing(one -> one.getOptions().getMapEntry()));
          message.clearNestedType().addAllNestedType(nested);
        });
    return copy.build();
  }

  /** Sorts imports, fields and enum values. Messages stay, since records name them by position. */
  static FileDescriptorProto normalized(FileDescriptorProto file) {
    FileDescriptorProto.Builder copy = file.toBuilder().clearDependency().clearPublicDependency();
    Set<String> exported =
        file.getPublicDependencyList().stream()
            .map(file::getDependency)
            .collect(Collectors.toSet());
    for (String name : new TreeSet<>(file.getDependencyList())) {
      if (exported.contains(name)) {
        copy.addPublicDependency(copy.getDependencyCount());
      }
      copy.addDependency(name);
    }
    copy.getEnumTypeBuilderList().forEach(ProtoOrder::sortValues);
    forEachMessage(
        copy.getMessageTypeBuilderList(),
        message -> {
          sortFields(message, Comparator.comparingInt(FieldDescriptorProto::getNumber));
          message.getEnumTypeBuilderList().forEach(ProtoOrder::sortValues);
        });
    return copy.build();
  }

  /**
   * Whether the field is in a declared oneof, and not in the one that stands for proto3's optional.
   */
  static boolean isInOneof(FieldDescriptorProto field) {
    return field.hasOneofIndex() && !field.getProto3Optional();
  }

  private static void forEachMessage(
      List<DescriptorProto.Builder> messages, Consumer<DescriptorProto.Builder> action) {
    for (DescriptorProto.Builder message : messages) {
      action.accept(message);
      forEachMessage(message.getNestedTypeBuilderList(), action);
    }
  }

  private static void sortFields(
      DescriptorProto.Builder message, Comparator<FieldDescriptorProto> order) {
    List<FieldDescriptorProto> fields = sorted(message.getFieldList(), order);
    message.clearField().addAllField(fields);
  }

  /** The first value stays, since it is the default. */
  private static void sortValues(EnumDescriptorProto.Builder type) {
    EnumValueDescriptorProto first = type.getValue(0);
    List<EnumValueDescriptorProto> rest =
        sorted(
            type.getValueList().subList(1, type.getValueCount()),
            Comparator.comparingInt(EnumValueDescriptorProto::getNumber));
    type.clearValue().addValue(first).addAllValue(rest);
  }

  private static <T> List<T> sorted(List<T> items, Comparator<T> order) {
    return items.stream().sorted(order).toList();
  }
}
