package dev.tidemark.packer;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * Replaces invokedynamic call sites (lambdas, string concatenation and record methods) with plain
 * methods and classes. In a new JVM, linking them is the largest cost of starting a cluster.
 * Unsupported forms are left unchanged.
 */
final class PlainCalls {
  private final ClassNode host;
  private final Map<String, FunctionClass> functions = new LinkedHashMap<>();
  private final List<MethodNode> added = new ArrayList<>();

  private PlainCalls(ClassNode host) {
    this.host = host;
  }

  /** Rewrites the class, and returns the additional classes that it needs. */
  static List<ClassNode> in(ClassNode host) {
    PlainCalls calls = new PlainCalls(host);
    for (MethodNode method : host.methods) {
      for (AbstractInsnNode instruction : method.instructions.toArray()) {
        if (instruction instanceof InvokeDynamicInsnNode site) {
          MethodInsnNode plain = calls.plain(site);
          if (plain != null) {
            method.instructions.set(site, plain);
          }
        }
      }
    }
    host.methods.addAll(calls.added);
    return calls.functions.values().stream().map(FunctionClass::node).toList();
  }

  private @Nullable MethodInsnNode plain(InvokeDynamicInsnNode site) {
    return switch (site.bsm.getOwner() + "." + site.bsm.getName()) {
      case "java/lang/invoke/StringConcatFactory.makeConcatWithConstants" ->
          callTo(JoinedString.method(newName(), site));
      case "java/lang/runtime/ObjectMethods.bootstrap" ->
          callTo(RecordMethod.method(newName(), site));
      case "java/lang/invoke/LambdaMetafactory.metafactory" -> function(site);
      default -> null;
    };
  }

  private String newName() {
    return "plain$" + added.size();
  }

  private boolean isInterface() {
    return (host.access & Opcodes.ACC_INTERFACE) != 0;
  }

  /**
   * Adds the method to the host class, and returns a call to it. The generated classes in the same
   * package call it too, so it is package-private, or public in an interface, which has no
   * package-private methods.
   */
  private MethodInsnNode callTo(MethodNode method) {
    method.access =
        Opcodes.ACC_STATIC | Opcodes.ACC_SYNTHETIC | (isInterface() ? Opcodes.ACC_PUBLIC : 0);
    added.add(method);
    return new MethodInsnNode(
        Opcodes.INVOKESTATIC, host.name, method.name, method.desc, isInterface());
  }

  private @Nullable MethodInsnNode function(InvokeDynamicInsnNode site) {
    MethodNode body = FunctionBody.method(newName(), site);
    if (body == null) {
      return null;
    }
    MethodInsnNode call = callTo(body);
    return functions
        .computeIfAbsent(
            site.name + site.desc + site.bsmArgs[0],
            key -> new FunctionClass(host.name + "$$Plain" + functions.size(), site))
        .add(site, call);
  }
}
