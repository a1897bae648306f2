package dev.tidemark.packer;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;

class PlainCallsTest {
  @Test
  void plainCallsBehaveLikeTheLinkedOnes() throws Exception {
    Map<String, byte[]> classes = new HashMap<>();
    for (String name : List.of("", "$Point", "$Empty", "$Greeting")) {
      ClassNode node = read(Samples.class.getName() + name);
      List<ClassNode> added = PlainCalls.in(node);
      assertThat(linked(node)).as(node.name).isZero();
      add(classes, node);
      added.forEach(one -> add(classes, one));
    }
    assertThat(run(new Defined(classes))).isEqualTo(new Samples().get());
  }

  private static ClassNode read(String name) throws IOException {
    try (InputStream in =
        Samples.class.getResourceAsStream("/" + name.replace('.', '/') + ".class")) {
      ClassNode node = new ClassNode();
      new ClassReader(in.readAllBytes()).accept(node, 0);
      return node;
    }
  }

  private static long linked(ClassNode node) {
    return node.methods.stream()
        .flatMap(method -> Stream.of(method.instructions.toArray()))
        .filter(InvokeDynamicInsnNode.class::isInstance)
        .count();
  }

  private static void add(Map<String, byte[]> classes, ClassNode node) {
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    node.accept(writer);
    classes.put(node.name.replace('/', '.'), writer.toByteArray());
  }

  private static Object run(ClassLoader loader) throws ReflectiveOperationException {
    var constructor = loader.loadClass(Samples.class.getName()).getDeclaredConstructor();
    constructor.setAccessible(true);
    return ((Supplier<?>) constructor.newInstance()).get();
  }

  /** Loads other versions of the samples than those on the class path. */
  private static final class Defined extends ClassLoader {
    private final Map<String, byte[]> classes;

    Defined(Map<String, byte[]> classes) {
      super(Samples.class.getClassLoader());
      this.classes = classes;
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      byte[] code = classes.remove(name);
      return code == null
          ? super.loadClass(name, resolve)
          : defineClass(name, code, 0, code.length);
    }
  }
}
