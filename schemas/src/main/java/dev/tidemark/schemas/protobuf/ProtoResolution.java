package dev.tidemark.schemas.protobuf;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import java.util.HashSet;
import java.util.Set;

/**
 * Completes a descriptor with what linking has found: full type names, kinds of types, and options.
 */
final class ProtoResolution {
  private final ProtoOptions options;

  private ProtoResolution(FileDescriptor file) {
    this.options = new ProtoOptions(file);
  }

  static void resolve(FileDescriptorProto.Builder proto, FileDescriptor file) {
    ProtoResolution resolution = new ProtoResolution(file);
    String scope = file.getPackage();
    resolution.options.interpret(proto, scope);
    file.getMessageTypes()
        .forEach(one -> resolution.message(proto.getMessageTypeBuilder(one.getIndex()), one));
    file.getExtensions()
        .forEach(one -> resolution.field(proto.getExtensionBuilder(one.getIndex()), one));
    proto.getEnumTypeBuilderList().forEach(one -> resolution.enumeration(one, scope));
    for (var service : file.getServices()) {
      ServiceDescriptorProto.Builder built = proto.getServiceBuilder(service.getIndex());
      resolution.options.interpret(built, scope);
      for (MethodDescriptor method : service.getMethods()) {
        resolution.options.interpret(
            built
                .getMethodBuilder(method.getIndex())
                .setInputType("." + method.getInputType().getFullName())
                .setOutputType("." + method.getOutputType().getFullName()),
            scope);
      }
    }
  }

  private void message(DescriptorProto.Builder proto, Descriptor message) {
    String scope = message.getFullName();
    options.interpret(proto, scope);
    Set<Integer> numbers = new HashSet<>();
    for (FieldDescriptor field : message.getFields()) {
      if (!numbers.add(field.getNumber())) {
        throw new IllegalArgumentException(
            "%s uses the number %d twice".formatted(scope, field.getNumber()));
      }
      if (message.isReservedNumber(field.getNumber()) || message.isReservedName(field.getName())) {
        throw new IllegalArgumentException(field.getFullName() + " has a reserved number or name");
      }
      field(proto.getFieldBuilder(field.getIndex()), field);
    }
    message.getExtensions().forEach(one -> field(proto.getExtensionBuilder(one.getIndex()), one));
    message
        .getNestedTypes()
        .forEach(one -> message(proto.getNestedTypeBuilder(one.getIndex()), one));
    proto.getOneofDeclBuilderList().forEach(one -> options.interpret(one, scope));
    proto.getEnumTypeBuilderList().forEach(one -> enumeration(one, scope));
  }

  private void field(FieldDescriptorProto.Builder proto, FieldDescriptor field) {
    if (field.getType() == FieldDescriptor.Type.GROUP) {
      throw new IllegalArgumentException("groups are not supported; use a nested message");
    }
    proto.setType(field.getType().toProto());
    if (field.getType() == FieldDescriptor.Type.MESSAGE) {
      proto.setTypeName("." + field.getMessageType().getFullName());
    } else if (field.getType() == FieldDescriptor.Type.ENUM) {
      proto.setTypeName("." + field.getEnumType().getFullName());
    }
    if (field.isExtension()) {
      proto.setExtendee("." + field.getContainingType().getFullName());
    }
    if (proto.getJsonName().equals(ProtoText.camelCase(proto.getName()))) {
      proto.clearJsonName(); // only some compilers write the default
    }
    options.interpret(proto, field.getFullName());
  }

  private void enumeration(EnumDescriptorProto.Builder proto, String scope) {
    options.interpret(proto, scope);
    proto.getValueBuilderList().forEach(value -> options.interpret(value, scope));
  }
}
