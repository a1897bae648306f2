package dev.tidemark.packer;

import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.MethodNode;

/** A method that joins strings as {@link java.lang.invoke.StringConcatFactory} would. */
final class JoinedString {
  private static final String BUILDER = "java/lang/StringBuilder";
  private static final char ARGUMENT = '\1';
  private static final char CONSTANT = '\2';

  private JoinedString() {}

  static MethodNode method(String name, InvokeDynamicInsnNode site) {
    MethodNode method = new MethodNode(0, name, site.desc, null, null);
    method.visitTypeInsn(Opcodes.NEW, BUILDER);
    method.visitInsn(Opcodes.DUP);
    method.visitMethodInsn(Opcodes.INVOKESPECIAL, BUILDER, "<init>", "()V", false);
    Type[] arguments = Type.getArgumentTypes(site.desc);
    int argument = 0;
    int slot = 0;
    int constant = 1;
    StringBuilder literal = new StringBuilder();
    for (char part : ((String) site.bsmArgs[0]).toCharArray()) {
      if (part == CONSTANT) {
        literal.append(site.bsmArgs[constant++]);
      } else if (part != ARGUMENT) {
        literal.append(part);
      } else {
        append(method, literal);
        Type type = arguments[argument++];
        method.visitVarInsn(type.getOpcode(Opcodes.ILOAD), slot);
        slot += type.getSize();
        append(method, appended(type));
      }
    }
    append(method, literal);
    method.visitMethodInsn(
        Opcodes.INVOKEVIRTUAL, BUILDER, "toString", "()Ljava/lang/String;", false);
    method.visitInsn(Opcodes.ARETURN);
    return method;
  }

  private static void append(MethodNode method, StringBuilder literal) {
    if (!literal.isEmpty()) {
      method.visitLdcInsn(literal.toString());
      append(method, "Ljava/lang/String;");
      literal.setLength(0);
    }
  }

  private static void append(MethodNode method, String type) {
    method.visitMethodInsn(
        Opcodes.INVOKEVIRTUAL, BUILDER, "append", "(" + type + ")L" + BUILDER + ";", false);
  }

  private static String appended(Type type) {
    return switch (type.getSort()) {
      case Type.BYTE, Type.SHORT -> "I";
      case Type.OBJECT, Type.ARRAY ->
          type.getDescriptor().equals("Ljava/lang/String;")
              ? type.getDescriptor()
              : "Ljava/lang/Object;";
      default -> type.getDescriptor();
    };
  }
}
