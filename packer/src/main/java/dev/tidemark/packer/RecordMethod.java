package dev.tidemark.packer;

import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.MethodNode;

/** Generates a record's {@code equals}, {@code hashCode} or {@code toString} as plain bytecode. */
final class RecordMethod {
  // The first two bootstrap arguments are the class and the names.
  private static final int FIRST_COMPONENT = 2;
  private static final int HASH_FACTOR = 31;
  private static final String BUILDER = "java/lang/StringBuilder";

  private RecordMethod() {}

  static MethodNode method(String name, InvokeDynamicInsnNode site) {
    MethodNode method = new MethodNode(0, name, site.desc, null, null);
    switch (site.name) {
      case "equals" -> equality(method, site);
      case "hashCode" -> hash(method, site);
      default -> text(method, site);
    }
    return method;
  }

  private static void equality(MethodNode method, InvokeDynamicInsnNode site) {
    String owner = ((Type) site.bsmArgs[0]).getInternalName();
    Label differs = new Label();
    method.visitVarInsn(Opcodes.ALOAD, 1);
    method.visitTypeInsn(Opcodes.INSTANCEOF, owner);
    method.visitJumpInsn(Opcodes.IFEQ, differs);
    for (int i = FIRST_COMPONENT; i < site.bsmArgs.length; i++) {
      Handle field = (Handle) site.bsmArgs[i];
      Type type = Type.getType(field.getDesc());
      load(method, 0, owner, field);
      method.visitVarInsn(Opcodes.ALOAD, 1);
      method.visitTypeInsn(Opcodes.CHECKCAST, owner);
      method.visitFieldInsn(Opcodes.GETFIELD, owner, field.getName(), field.getDesc());
      if (isReference(type)) {
        method.visitMethodInsn(
            Opcodes.INVOKESTATIC,
            "java/util/Objects",
            "equals",
            "(Ljava/lang/Object;Ljava/lang/Object;)Z",
            false);
        method.visitJumpInsn(Opcodes.IFEQ, differs);
      } else {
        String compared = type.getDescriptor();
        method.visitMethodInsn(
            Opcodes.INVOKESTATIC,
            Adaption.wrapper(type),
            "compare",
            "(" + compared + compared + ")I",
            false);
        method.visitJumpInsn(Opcodes.IFNE, differs);
      }
    }
    method.visitInsn(Opcodes.ICONST_1);
    method.visitInsn(Opcodes.IRETURN);
    method.visitLabel(differs);
    method.visitFrame(Opcodes.F_SAME, 0, null, 0, null);
    method.visitInsn(Opcodes.ICONST_0);
    method.visitInsn(Opcodes.IRETURN);
  }

  private static void hash(MethodNode method, InvokeDynamicInsnNode site) {
    String owner = ((Type) site.bsmArgs[0]).getInternalName();
    method.visitInsn(Opcodes.ICONST_0);
    for (int i = FIRST_COMPONENT; i < site.bsmArgs.length; i++) {
      Handle field = (Handle) site.bsmArgs[i];
      Type type = Type.getType(field.getDesc());
      method.visitIntInsn(Opcodes.BIPUSH, HASH_FACTOR);
      method.visitInsn(Opcodes.IMUL);
      load(method, 0, owner, field);
      boolean reference = isReference(type);
      method.visitMethodInsn(
          Opcodes.INVOKESTATIC,
          reference ? "java/util/Objects" : Adaption.wrapper(type),
          "hashCode",
          "(" + (reference ? "Ljava/lang/Object;" : type.getDescriptor()) + ")I",
          false);
      method.visitInsn(Opcodes.IADD);
    }
    method.visitInsn(Opcodes.IRETURN);
  }

  private static void text(MethodNode method, InvokeDynamicInsnNode site) {
    String owner = ((Type) site.bsmArgs[0]).getInternalName();
    String[] names = ((String) site.bsmArgs[1]).split(";", -1);
    method.visitTypeInsn(Opcodes.NEW, BUILDER);
    method.visitInsn(Opcodes.DUP);
    method.visitMethodInsn(Opcodes.INVOKESPECIAL, BUILDER, "<init>", "()V", false);
    String before = owner.replaceFirst(".*[/$][0-9]*", "") + "[";
    for (int i = FIRST_COMPONENT; i < site.bsmArgs.length; i++) {
      Handle field = (Handle) site.bsmArgs[i];
      Type type = Type.getType(field.getDesc());
      append(method, before + names[i - FIRST_COMPONENT] + "=");
      load(method, 0, owner, field);
      boolean reference = isReference(type);
      method.visitMethodInsn(
          Opcodes.INVOKESTATIC,
          "java/lang/String",
          "valueOf",
          "("
              + (reference ? "Ljava/lang/Object;" : Adaption.onStack(type).getDescriptor())
              + ")Ljava/lang/String;",
          false);
      append(method);
      before = ", ";
    }
    append(method, site.bsmArgs.length == FIRST_COMPONENT ? before + "]" : "]");
    method.visitMethodInsn(
        Opcodes.INVOKEVIRTUAL, BUILDER, "toString", "()Ljava/lang/String;", false);
    method.visitInsn(Opcodes.ARETURN);
  }

  private static void append(MethodNode method, String literal) {
    method.visitLdcInsn(literal);
    append(method);
  }

  private static void append(MethodNode method) {
    method.visitMethodInsn(
        Opcodes.INVOKEVIRTUAL, BUILDER, "append", "(Ljava/lang/String;)L" + BUILDER + ";", false);
  }

  private static void load(MethodNode method, int slot, String owner, Handle field) {
    method.visitVarInsn(Opcodes.ALOAD, slot);
    method.visitFieldInsn(Opcodes.GETFIELD, owner, field.getName(), field.getDesc());
  }

  private static boolean isReference(Type type) {
    return type.getSort() == Type.OBJECT || type.getSort() == Type.ARRAY;
  }
}
