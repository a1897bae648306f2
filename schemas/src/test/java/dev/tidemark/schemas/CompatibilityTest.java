package dev.tidemark.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.schemas.codec.SchemaParser;
import dev.tidemark.schemas.format.ParsedSchema;
import java.util.List;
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
      ['null',{'type':'record','name':'In','fields':[]}] | ['null',{'type':'record','name':'In','fields':[{'name':'g','type':'int'}]}] | field 'f' ... field 'g' ... needs a default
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
}
