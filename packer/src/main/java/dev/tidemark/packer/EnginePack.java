package dev.tidemark.packer;

import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.tree.ClassNode;

/** Prepares the engine's classes for a quick first start. */
public final class EnginePack {
  private static final String ENGINE = "tidemark-engine";
  private static final String FILE = "start.classes";
  private static final Pattern LOADED = Pattern.compile("\\] ([\\w.$]+) source: (jrt:/java)?");

  /** The Bouncy Castle packages that are not needed to read a private key or make a certificate. */
  private static final Pattern UNUSED =
      Pattern.compile(
          "org/bouncycastle/(cades|cbor|cmc|cms|dvcs|eac|est|its|mime|oer|pkix|tsp)/(?!CMSException)");

  private EnginePack() {}

  /** Rewrites the testkit's classes in place. None of them may be loaded yet. */
  public static void rewrite(Path classes) throws IOException {
    Path engine = classes.resolve(ENGINE);
    gatherRare(engine, "rare.classes", "org/bouncycastle");
    gatherRare(engine, "telemetry.classes", "org/apache/kafka/shaded");
    gatherRare(
        engine,
        "formats.classes",
        "org/apache/avro",
        "com/google/protobuf",
        "com/google/gson",
        "com/networknt",
        "com/ethlo",
        "com/squareup",
        "kotlin",
        "okio");
    for (Path root : List.of(engine, classes.resolve("dev/tidemark/testkit"))) {
      for (Path file : classFiles(root)) {
        simplify(file, root.equals(engine));
      }
    }
    gatherSchemas(engine);
  }

  private static List<Path> classFiles(Path root) throws IOException {
    try (Stream<Path> all = Files.walk(root)) {
      return all.filter(file -> file.toString().endsWith(".class")).toList();
    }
  }

  private static void simplify(Path file, boolean isHidden) throws IOException {
    ClassNode node = read(file);
    List<ClassNode> added = PlainCalls.in(node);
    if (isHidden) { // only debuggers and editors need variable names
      node.methods.forEach(method -> method.localVariables = null);
    }
    write(file, node);
    for (ClassNode one : added) {
      String name = one.name.substring(one.name.lastIndexOf('/') + 1);
      write(file.resolveSibling(name + ".class"), one);
    }
  }

  /** Moves libraries' classes into a file that RareClasses reads. */
  private static void gatherRare(Path engine, String packed, String... libraries)
      throws IOException {
    Map<String, byte[]> classes = new TreeMap<>();
    for (Path library : Stream.of(libraries).map(engine::resolve).toList()) {
      for (Path file : classFiles(library)) {
        ClassReader reader = new ClassReader(Files.readAllBytes(file));
        if (!UNUSED.matcher(reader.getClassName()).lookingAt()) {
          ClassWriter writer = new ClassWriter(0);
          reader.accept(writer, ClassReader.SKIP_DEBUG);
          classes.put(reader.getClassName().replace('/', '.'), writer.toByteArray());
        }
      }
      try (Stream<Path> all = Files.walk(library)) {
        for (Path file : all.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
    writeClasses(engine.resolve(packed), classes);
  }

  private static void gatherSchemas(Path engine) throws IOException {
    Function<String, Path> file = name -> engine.resolve(name + ".class");
    ClassNode table = read(file.apply(MessageSchemas.TABLE));
    for (ClassNode added : MessageSchemas.gather(table, file.andThen(EnginePack::read))) {
      write(file.apply(added.name), added);
    }
    write(file.apply(table.name), table);
  }

  private static ClassNode read(Path file) {
    try {
      ClassNode node = new ClassNode();
      new ClassReader(Files.readAllBytes(file)).accept(node, 0);
      return node;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void write(Path file, ClassNode node) throws IOException {
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    node.accept(writer);
    Files.write(file, writer.toByteArray());
  }

  /**
   * Writes the file that StartClasses reads, from the classes listed in a JVM's class loading log.
   */
  public static void packLoaded(Path classes, Path log) throws IOException {
    Path engine = classes.resolve(ENGINE);
    Map<String, byte[]> loaded = new LinkedHashMap<>();
    for (String line : Files.readAllLines(log)) {
      Matcher entry = LOADED.matcher(line);
      if (entry.find()) {
        Path file = engine.resolve(entry.group(1).replace('.', '/') + ".class");
        if (Files.exists(file)) {
          loaded.put(entry.group(1), Files.readAllBytes(file));
        } else if (entry.group(2) != null) {
          loaded.put(entry.group(1), new byte[0]);
        }
      }
    }
    writeClasses(engine.resolve(FILE), loaded);
  }

  private static void writeClasses(Path file, Map<String, byte[]> classes) throws IOException {
    try (var out = new DataOutputStream(Files.newOutputStream(file))) {
      out.writeInt(classes.size());
      for (Map.Entry<String, byte[]> one : classes.entrySet()) {
        out.writeUTF(one.getKey());
        out.writeInt(one.getValue().length);
        out.write(one.getValue());
      }
    }
  }
}
