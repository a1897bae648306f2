package dev.tidemark.packer;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * The body of a lambda or method reference, as a method of its enclosing class, so that it has that
 * class's access. Its parameters are the captured values, then the arguments.
 */
final class FunctionBody {
  private FunctionBody() {}

  /** Returns null if the lambda has an unsupported form. */
  static @Nullable MethodNode method(String name, InvokeDynamicInsnNode site) {
    Type erased = (Type) site.bsmArgs[0];
    Handle called = (Handle) site.bsmArgs[1];
    Type exact = (Type) site.bsmArgs[2];
    List<Type> captured = Arrays.asList(Type.getArgumentTypes(site.desc));
    List<Type> given = joined(captured, erased);
    List<Type> really = joined(captured, exact);
    List<Type> wanted = wanted(called);
    if (given.size() != wanted.size()) {
      return null;
    }
    MethodNode method =
        new MethodNode(
            0,
            name,
            Type.getMethodDescriptor(erased.getReturnType(), given.toArray(Type[]::new)),
            null,
            null);
    boolean creates = called.getTag() == Opcodes.H_NEWINVOKESPECIAL;
    if (creates) {
      method.visitTypeInsn(Opcodes.NEW, called.getOwner());
      method.visitInsn(Opcodes.DUP);
    }
    int slot = 0;
    for (int i = 0; i < given.size(); i++) {
      Type from = given.get(i);
      method.visitVarInsn(from.getOpcode(Opcodes.ILOAD), slot);
      slot += from.getSize();
      // A captured value has its exact type, which a cast could lose.
      boolean asIs = i < captured.size();
      if (!(asIs && !Adaption.isPrimitive(from) && !Adaption.isPrimitive(wanted.get(i)))
          && !Adaption.add(method, from, really.get(i), wanted.get(i))) {
        return null;
      }
    }
    method.visitMethodInsn(
        opcode(called),
        called.getOwner(),
        called.getName(),
        called.getDesc(),
        called.isInterface());
    Type result =
        creates ? Type.getObjectType(called.getOwner()) : Type.getReturnType(called.getDesc());
    return returns(method, result, exact.getReturnType(), erased.getReturnType()) ? method : null;
  }

  private static List<Type> joined(List<Type> captured, Type method) {
    List<Type> all = new ArrayList<>(captured);
    Collections.addAll(all, method.getArgumentTypes());
    return all;
  }

  private static List<Type> wanted(Handle called) {
    List<Type> all = new ArrayList<>();
    if (called.getTag() != Opcodes.H_INVOKESTATIC
        && called.getTag() != Opcodes.H_NEWINVOKESPECIAL) {
      all.add(Type.getObjectType(called.getOwner()));
    }
    Collections.addAll(all, Type.getArgumentTypes(called.getDesc()));
    return all;
  }

  private static int opcode(Handle called) {
    return switch (called.getTag()) {
      case Opcodes.H_INVOKESTATIC -> Opcodes.INVOKESTATIC;
      case Opcodes.H_INVOKEVIRTUAL -> Opcodes.INVOKEVIRTUAL;
      case Opcodes.H_INVOKEINTERFACE -> Opcodes.INVOKEINTERFACE;
      default -> Opcodes.INVOKESPECIAL;
    };
  }

  private static boolean returns(MethodNode method, Type result, Type exact, Type erased) {
    if (erased.equals(Type.VOID_TYPE)) {
      if (!result.equals(Type.VOID_TYPE)) {
        method.visitInsn(result.getSize() == 2 ? Opcodes.POP2 : Opcodes.POP);
      }
    } else if (!Adaption.add(
        method, result, result, Adaption.isPrimitive(result) ? exact : erased)) {
      return false;
    }
    method.visitInsn(erased.getOpcode(Opcodes.IRETURN));
    return true;
  }
}
