package dev.tidemark.packer;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.MethodNode;

/**
 * Converts the value on the stack to another type, as a call through a functional interface does.
 */
final class Adaption {
  private static final String OBJECT = "java/lang/Object";

  private static final Map<Type, String> WRAPPERS =
      Map.of(
          Type.BOOLEAN_TYPE, "java/lang/Boolean",
          Type.CHAR_TYPE, "java/lang/Character",
          Type.BYTE_TYPE, "java/lang/Byte",
          Type.SHORT_TYPE, "java/lang/Short",
          Type.INT_TYPE, "java/lang/Integer",
          Type.LONG_TYPE, "java/lang/Long",
          Type.FLOAT_TYPE, "java/lang/Float",
          Type.DOUBLE_TYPE, "java/lang/Double");

  private static final List<Type> WIDENED =
      List.of(Type.INT_TYPE, Type.LONG_TYPE, Type.FLOAT_TYPE, Type.DOUBLE_TYPE);

  private static final int[][] WIDENING = {
    {Opcodes.NOP, Opcodes.I2L, Opcodes.I2F, Opcodes.I2D},
    {-1, Opcodes.NOP, Opcodes.L2F, Opcodes.L2D},
    {-1, -1, Opcodes.NOP, Opcodes.F2D},
    {-1, -1, -1, Opcodes.NOP}
  };

  private Adaption() {}

  static boolean isPrimitive(Type type) {
    return type.getSort() < Type.ARRAY;
  }

  static String wrapper(Type primitive) {
    return Objects.requireNonNull(WRAPPERS.get(primitive));
  }

  /** Maps byte and short to int, which is how the JVM represents them on the stack. */
  static Type onStack(Type primitive) {
    return primitive.equals(Type.BYTE_TYPE) || primitive.equals(Type.SHORT_TYPE)
        ? Type.INT_TYPE
        : primitive;
  }

  /**
   * Adds the instructions that convert the value to {@code to}.
   *
   * @param from its type in the bytecode
   * @param really its type in the source code
   * @return false if the conversion is not supported
   */
  static boolean add(MethodNode method, Type from, Type really, Type to) {
    if (isPrimitive(from)) {
      return isPrimitive(to) ? widen(method, from, to) : box(method, from, to);
    }
    if (!isPrimitive(to)) {
      if (!to.equals(from) && !to.getInternalName().equals(OBJECT)) {
        method.visitTypeInsn(Opcodes.CHECKCAST, to.getInternalName());
      }
      return true;
    }
    for (Map.Entry<Type, String> wrapper : WRAPPERS.entrySet()) {
      if (wrapper.getValue().equals(really.getInternalName())) {
        Type unboxed = wrapper.getKey();
        method.visitTypeInsn(Opcodes.CHECKCAST, wrapper.getValue());
        method.visitMethodInsn(
            Opcodes.INVOKEVIRTUAL,
            wrapper.getValue(),
            unboxed.getClassName() + "Value",
            "()" + unboxed.getDescriptor(),
            false);
        return widen(method, unboxed, to);
      }
    }
    return false;
  }

  private static boolean box(MethodNode method, Type from, Type to) {
    String wrapper = wrapper(from);
    if (WRAPPERS.containsValue(to.getInternalName()) && !wrapper.equals(to.getInternalName())) {
      return false;
    }
    method.visitMethodInsn(
        Opcodes.INVOKESTATIC,
        wrapper,
        "valueOf",
        "(" + from.getDescriptor() + ")L" + wrapper + ";",
        false);
    return true;
  }

  private static boolean widen(MethodNode method, Type from, Type to) {
    if (from.equals(to)) {
      return true;
    }
    int narrow = WIDENED.indexOf(from.equals(Type.CHAR_TYPE) ? Type.INT_TYPE : onStack(from));
    int wide = WIDENED.indexOf(to);
    if (narrow < 0 || wide < 0 || WIDENING[narrow][wide] < 0) {
      return false;
    }
    method.visitInsn(WIDENING[narrow][wide]);
    return true;
  }
}
