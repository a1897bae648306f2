package dev.tidemark.packer;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.FieldNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * Builds one class with the schemas of all of Kafka's messages. Kafka's API table reads each schema
 * from its message class, so a JVM loads and verifies hundreds of classes, although a test uses
 * only a few. The static initializers of those classes only build schemas, so each is copied into
 * the new class as a method, and the table reads the schemas from there.
 */
final class MessageSchemas {
  private static final String PACKAGE = "org/apache/kafka/common/message/";
  static final String TABLE = PACKAGE + "ApiMessageType";
  private static final String INITIALISER = "<clinit>";

  private final Function<String, ClassNode> classes;
  private final Set<String> copied = new HashSet<>();
  private final ClassNode all = new ClassNode();
  private final MethodNode calls =
      new MethodNode(Opcodes.ACC_STATIC, INITIALISER, "()V", null, null);

  private MessageSchemas(Function<String, ClassNode> classes) {
    this.classes = classes;
    all.visit(
        Opcodes.V11,
        Opcodes.ACC_FINAL | Opcodes.ACC_SYNTHETIC,
        TABLE + "$$Schemas",
        null,
        "java/lang/Object",
        null);
    all.methods.add(calls);
  }

  /**
   * Rewrites the table, and returns the generated class that it now needs. Returns an empty list if
   * the table was already rewritten.
   *
   * @param classes reads a fresh copy of a class by its internal name
   */
  static List<ClassNode> gather(ClassNode table, Function<String, ClassNode> classes) {
    MessageSchemas schemas = new MessageSchemas(classes);
    schemas.redirect(initialiser(table));
    schemas.calls.visitInsn(Opcodes.RETURN);
    return schemas.copied.isEmpty() ? List.of() : List.of(schemas.all);
  }

  private void redirect(MethodNode method) {
    for (AbstractInsnNode instruction : method.instructions) {
      if (instruction instanceof FieldInsnNode field
          && field.owner.startsWith(PACKAGE)
          && !field.owner.startsWith(TABLE)) {
        copy(field.owner);
        field.name = field.owner.substring(PACKAGE.length()) + "$" + field.name;
        field.owner = all.name;
        if (field.getOpcode() == Opcodes.PUTSTATIC) {
          all.fields.add(new FieldNode(Opcodes.ACC_STATIC, field.name, field.desc, null, null));
        }
      }
    }
  }

  /**
   * Copies a message class's static initializer, and arranges for it to run after the initializers
   * of the schemas that it refers to.
   */
  private void copy(String message) {
    if (copied.add(message)) {
      MethodNode method = initialiser(classes.apply(message));
      method.name = message.substring(PACKAGE.length());
      redirect(method);
      all.methods.add(method);
      calls.visitMethodInsn(Opcodes.INVOKESTATIC, all.name, method.name, method.desc, false);
    }
  }

  private static MethodNode initialiser(ClassNode node) {
    return node.methods.stream()
        .filter(method -> method.name.equals(INITIALISER))
        .findFirst()
        .orElseThrow();
  }
}
