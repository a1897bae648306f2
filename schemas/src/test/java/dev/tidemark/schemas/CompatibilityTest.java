package dev.tidemark.schemas;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.schemas.codec.SchemaParser;
import dev.tidemark.schemas.format.ParsedSchema;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each row has a writer, a reader, and what the error must say, or nothing if there is none. */
class CompatibilityTest {
  private static void check(String type, String writer, String reader, String expected) {
    List<String> problems = parse(type, reader).problemsReading(parse(type, writer));
    if (expected == null) {
      assertThat(problems).isEmpty();
    } else {
      assertThat(String.join("\n", problems)).contains(expected.split(" \\.\\.\\. "));
    }
  }

  private static ParsedSchema parse(String type, String text) {
    return SchemaParser.parse(SchemaText.from(TestNode.body(type, text)), null);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'int'  | 'double' |
          'long' | 'int'    | field 'f' ... long cannot be read as int
          ['null','string'] | 'string' | field 'f' ... null cannot be read as string
          {'type':'enum','name':'E','symbols':['A','B']} | {'type':'enum','name':'E','symbols':['A']} | field 'f' ... [B]
          {'type':'array','items':{'type':'record','name':'In','fields':[]}} | {'type':'array','items':{'type':'record','name':'In','fields':[{'name':'g','type':'int'}]}} | field 'f.g' ... needs a default
          ['null',{'type':'record','name':'In','fields':[]}] | ['null',{'type':'record','name':'In','fields':[{'name':'g','type':'int'}]}] | field 'f.g' ... needs a default
          ['null',{'type':'record','name':'In','fields':[{'name':'g','type':['null','string']}]}] | ['null',{'type':'record','name':'In','fields':[{'name':'g','type':['null','int']}]}] | field 'f.g' ... string cannot be read
          {'type':'record','name':'In','fields':[]} | {'type':'record','name':'In','fields':[{'name':'g','type':'int','default':'0'}]} | field 'f.g' ... default is not of its type
          /* a comment */ 'int' | 'long' |
          """)
  void avro(String writer, String reader, String expected) {
    String record = "{'type':'record','name':'R','fields':[{'name':'f','type':%s}]}";
    check("AVRO", record.formatted(writer), record.formatted(reader), expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          uint32 a = 1; | bool b = 1; string c = 2; |
          string a = 1 [json_name = '//']; /* it's */ /* x */ | string a = 1; /* x */ |
          sfixed64 a = 1; | fixed64 a = 1; |
          sint64 a = 1; | int64 a = 1; | field 'M.a' (number 1) ... sint64 cannot be read as int64
          map<string, int32> a = 1; | map<string, int64> b = 1; |
          map<string, int32> a = 1; | map<int32, int32> a = 1; | string cannot be read as int32
          message A {} message B {} A a = 1; | message A {} message B {} B a = 1; | message M.A cannot be read as message M.B
          message A { int32 x = 1; } | message A { string x = 1; } | field 'M.A.x'
          message A {} | int32 x = 1; | message 'M.A' ... the reader lacks it
          oneof o { int32 a = 1; int32 b = 2; } | oneof p { int32 a = 1; int32 b = 2; } |
          oneof o { int32 a = 1; int32 b = 2; } | oneof o { int32 b = 2; } | field 'M.a' ... oneof 'o' lacks it
          optional int32 a = 1; optional int32 b = 2; | oneof o { int32 a = 1; int32 b = 2; } | together with another member
          """)
  void protobuf(String writer, String reader, String expected) {
    String file = "syntax = 'proto3'; message M { %s }";
    check("PROTOBUF", file.formatted(writer), file.formatted(reader), expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'type':'integer','minimum':1} | {'type':'number','exclusiveMinimum':0} |
          {'type':'number','maximum':5} | {'type':'number','maximum':5,'exclusiveMaximum':true} | exclusiveMaximum of 5
          {'type':'integer','multipleOf':10} | {'multipleOf':2.5} |
          {'type':'string','minLength':2} | {'type':'string','minLength':3} | minLength of 3
          {'type':['string','null']} | {'oneOf':[{'type':'null'},{'type':'string'}]} |
          {'enum':['a',1]} | {'anyOf':[{'type':'integer'},{'enum':['a','b']}]} |
          {'enum':['a','b']} | {'enum':['a']} | lacks the values ["b"]
          {'properties':{'a':{}}} | {'properties':{'a':{},'b':{'type':'string'}}} | field 'b' ... additionalProperties false
          {'properties':{'a':{'properties':{'b':{}}}}} | {'properties':{'a':{'required':['b']}}} | field 'a.b' ... requires it
          {'patternProperties':{'^x':{'type':'integer'}},'additionalProperties':false} | {'properties':{'x1':{'type':'number'}}} |
          {'patternProperties':{'^x':{'type':'integer'}},'additionalProperties':false} | {'additionalProperties':false} | /^x/
          {'type':'array','items':[{'type':'string'}],'additionalItems':false} | {'items':{'type':'string'}} |
          {'type':'array','items':{'type':'number'}} | {'items':{'type':'integer'}} | field '[]' ... number cannot be read
          {'anyOf':[{'type':'null'},{'type':'object'}]} | {'anyOf':[{'type':'null'},{'type':'object','required':['id']}]} | field 'id' ... requires it
          {'not':{'$ref':'#/$defs/a'},'$defs':{'a':{'const':1}}} | {'not':{'$ref':'#/$defs/a'},'$defs':{'a':{'const':2}}} | 'not' is new or differs
          {'properties':{'next':{'$ref':'#'},'n':{'type':'integer'}}} | {'properties':{'next':{'$ref':'#'},'n':{'type':'number'}}} |
          """)
  void json(String writer, String reader, String expected) {
    check("JSON", writer, reader, expected);
  }

  @Test
  void avroAgreesWithItsLibrary() {
    Random random = new Random(1);
    int compatible = 0;
    for (int i = 0; i < 3_000; i++) {
      long seed = random.nextLong();
      String writer = avroType(new Random(seed), new Random(0), "N", 0);
      String reader = avroType(new Random(seed), random, "N", 0);
      boolean expected =
          SchemaCompatibility.checkReaderWriterCompatibility(
                  libraryForm(reader), libraryForm(writer))
              .getResult()
              .getIncompatibilities()
              .isEmpty();
      compatible += expected && !writer.equals(reader) ? 1 : 0;

      assertThat(parse("AVRO", reader).problemsReading(parse("AVRO", writer)).isEmpty())
          .as("%s reads %s", reader, writer)
          .isEqualTo(expected);
    }
    assertThat(compatible).isBetween(100, 2_000);
  }

  private static Schema libraryForm(String text) {
    return new Schema.Parser().setValidateDefaults(false).parse(text.replace('\'', '"'));
  }

  /** Equal {@code shape}s give similar types, whose details follow {@code detail}. */
  private static String avroType(Random shape, Random detail, String name, int depth) {
    int choice = detail.nextInt(6);
    String own =
        choice == 0
            ? "'name':'" + name + "x'"
            : choice == 1
                ? "'name':'%sx','aliases':['%1$s']".formatted(name)
                : "'name':'" + name + "'";
    String type =
        switch (shape.nextInt(depth == 2 ? 3 : 6)) {
          case 0 ->
              List.of("'int'", "'long'", "'float'", "'double'", "'string'", "'bytes'").get(choice);
          case 1 -> "{'type':'fixed',%s,'size':%d}".formatted(own, 1 + detail.nextInt(2));
          case 2 ->
              "{'type':'enum',%s,'symbols':['A'%s]%s}"
                  .formatted(
                      own,
                      detail.nextBoolean() ? ",'B'" : "",
                      detail.nextBoolean() ? ",'default':'A'" : "");
          case 3 ->
              "{'type':'array','items':%s}"
                  .formatted(avroType(shape, detail, name + "a", depth + 1));
          case 4 ->
              "{'type':'map','values':%s}"
                  .formatted(avroType(shape, detail, name + "m", depth + 1));
          default ->
              "{'type':'record',%s,'fields':[{%s,'type':%s%s}]}"
                  .formatted(
                      own,
                      List.of("'name':'f'", "'name':'g'", "'name':'g','aliases':['f']")
                          .get(detail.nextInt(3)),
                      avroType(shape, detail, name + "r", depth + 1),
                      detail.nextBoolean() ? ",'default':null" : "");
        };
    // Avro's checker does not look at a default, so only a nullable field keeps its own.
    if (!type.matches("\\{'type':'record',[^{]*\\{[^{]*?,'type':\\['null'.*")) {
      type = type.replaceFirst(",'default':null}]}$", "}]}");
    }
    return detail.nextInt(3) == 0 ? "['null'," + type + "]" : type;
  }

  @Test
  void aSharedAvroTypeIsComparedOnce() {
    String type = "{'type':'record','name':'L0','fields':[{'name':'x','type':'LEAF'}]}";
    for (int i = 1; i < 40; i++) {
      type =
          "{'type':'record','name':'L%d','fields':[{'name':'a','type':%s},{'name':'b','type':'L%d'}]}"
              .formatted(i, type, i - 1);
    }

    assertThat(
            parse("AVRO", type.replace("LEAF", "int"))
                .problemsReading(parse("AVRO", type.replace("LEAF", "long"))))
        .singleElement()
        .asString()
        .endsWith("a.x': long cannot be read as int");
  }

  @Test
  void aJsonUnionOfManyEventsCanChange() {
    String fields =
        IntStream.range(0, 30)
            .mapToObj(i -> "'f" + i + "':{'anyOf':[{'type':'string'},{'type':'null'}]},")
            .collect(joining());
    String events =
        IntStream.range(0, 100)
            .mapToObj(i ->
                "{'type':'object','additionalProperties':false,'properties':{%s'kind':{'const':%d}}}"
                    .formatted(fields, i))
            .collect(joining(","));
    String union = "{'oneOf':[%s]}";

    check("JSON", union.formatted(events), union.formatted("{'type':'null'}," + events), null);
  }
}
