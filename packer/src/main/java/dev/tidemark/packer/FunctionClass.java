package dev.tidemark.packer;

import java.util.ArrayList;
import java.util.List;
import org.objectweb.asm.Label;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * One generated class that implements all lambdas of a host class that have the same interface and
 * captured types. A number field selects which lambda an instance runs.
 */
final class FunctionClass {
  private static final String NUMBER = "number";

  private final String name;
  private final String functionName;
  private final String functionDescriptor;
  private final Type type;
  private final Type[] captured;
  private final List<MethodInsnNode> bodies = new ArrayList<>();

  FunctionClass(String name, InvokeDynamicInsnNode site) {
    this.name = name;
    this.functionName = site.name;
    this.functionDescriptor = ((Type) site.bsmArgs[0]).getDescriptor();
    this.type = Type.getReturnType(site.desc);
    this.captured = Type.getArgumentTypes(site.desc);
  }

  /**
   * Adds a lambda, and returns the instruction that creates its instance from the captured values
   * on the stack.
   */
  MethodInsnNode add(InvokeDynamicInsnNode site, MethodInsnNode body) {
    int number = bodies.size();
    bodies.add(body);
    return new MethodInsnNode(Opcodes.INVOKESTATIC, name, "of" + number, site.desc, false);
  }

  ClassNode node() {
    ClassNode node = new ClassNode();
    node.visit(
        Opcodes.V17,
        Opcodes.ACC_FINAL | Opcodes.ACC_SYNTHETIC | Opcodes.ACC_SUPER,
        name,
        null,
        "java/lang/Object",
        new String[] {type.getInternalName()});
    node.visitField(Opcodes.ACC_FINAL, NUMBER, "I", null, null);
    for (int i = 0; i < captured.length; i++) {
      node.visitField(Opcodes.ACC_FINAL, "c" + i, captured[i].getDescriptor(), null, null);
    }
    node.methods.add(constructor());
    for (int number = 0; number < bodies.size(); number++) {
      node.methods.add(factory(number));
    }
    node.methods.add(function());
    return node;
  }

  private String constructorDescriptor() {
    return Type.getMethodDescriptor(Type.VOID_TYPE, captured).replace(")", "I)");
  }

  private MethodNode constructor() {
    MethodNode method = new MethodNode(0, "<init>", constructorDescriptor(), null, null);
    method.visitVarInsn(Opcodes.ALOAD, 0);
    method.visitMethodInsn(Opcodes.INVOKESPECIAL, "java/lang/Object", "<init>", "()V", false);
    int slot = 1;
    for (int i = 0; i < captured.length; i++) {
      method.visitVarInsn(Opcodes.ALOAD, 0);
      method.visitVarInsn(captured[i].getOpcode(Opcodes.ILOAD), slot);
      method.visitFieldInsn(Opcodes.PUTFIELD, name, "c" + i, captured[i].getDescriptor());
      slot += captured[i].getSize();
    }
    method.visitVarInsn(Opcodes.ALOAD, 0);
    method.visitVarInsn(Opcodes.ILOAD, slot);
    method.visitFieldInsn(Opcodes.PUTFIELD, name, NUMBER, "I");
    method.visitInsn(Opcodes.RETURN);
    return method;
  }

  private MethodNode factory(int number) {
    MethodNode method =
        new MethodNode(
            Opcodes.ACC_STATIC,
            "of" + number,
            Type.getMethodDescriptor(type, captured),
            null,
            null);
    method.visitTypeInsn(Opcodes.NEW, name);
    method.visitInsn(Opcodes.DUP);
    int slot = 0;
    for (Type capture : captured) {
      method.visitVarInsn(capture.getOpcode(Opcodes.ILOAD), slot);
      slot += capture.getSize();
    }
    method.visitLdcInsn(number);
    method.visitMethodInsn(Opcodes.INVOKESPECIAL, name, "<init>", constructorDescriptor(), false);
    method.visitInsn(Opcodes.ARETURN);
    return method;
  }

  private MethodNode function() {
    MethodNode method =
        new MethodNode(Opcodes.ACC_PUBLIC, functionName, functionDescriptor, null, null);
    Label[] labels = new Label[bodies.size()];
    for (int i = 0; i < labels.length; i++) {
      labels[i] = new Label();
    }
    if (labels.length > 1) {
      method.visitVarInsn(Opcodes.ALOAD, 0);
      method.visitFieldInsn(Opcodes.GETFIELD, name, NUMBER, "I");
      method.visitTableSwitchInsn(0, labels.length - 1, labels[0], labels);
    }
    for (int i = 0; i < labels.length; i++) {
      if (labels.length > 1) {
        method.visitLabel(labels[i]);
        method.visitFrame(Opcodes.F_SAME, 0, null, 0, null);
      }
      call(method, bodies.get(i));
    }
    return method;
  }

  private void call(MethodNode method, MethodInsnNode body) {
    for (int i = 0; i < captured.length; i++) {
      method.visitVarInsn(Opcodes.ALOAD, 0);
      method.visitFieldInsn(Opcodes.GETFIELD, name, "c" + i, captured[i].getDescriptor());
    }
    int slot = 1;
    for (Type argument : Type.getArgumentTypes(functionDescriptor)) {
      method.visitVarInsn(argument.getOpcode(Opcodes.ILOAD), slot);
      slot += argument.getSize();
    }
    method.visitMethodInsn(Opcodes.INVOKESTATIC, body.owner, body.name, body.desc, body.itf);
    method.visitInsn(Type.getReturnType(functionDescriptor).getOpcode(Opcodes.IRETURN));
  }
}
