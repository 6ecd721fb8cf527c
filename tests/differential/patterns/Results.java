import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Reads lines of pattern, replacement and text; writes the results of matches, split and replaceAll. All in hex. */
public class Results {
    public static void main(String[] args) throws Exception {
        StringBuilder out = new StringBuilder();
        for (String line : Files.readAllLines(Path.of(args[0]))) {
            List<String> fields = Arrays.stream(line.split(",", -1))
                .map(hex -> new String(HexFormat.of().parseHex(hex), StandardCharsets.UTF_8)).toList();
            Supplier<Pattern> pattern = () -> Pattern.compile(fields.get(0));
            String text = fields.get(2);
            out.append(result(() -> String.valueOf(pattern.get().matcher(text).matches()))).append(',')
                .append(result(() -> String.join("/", pattern.get().split(text)))).append(',')
                .append(result(() -> pattern.get().matcher(text).replaceAll(fields.get(1)))).append('\n');
        }
        Files.writeString(Path.of(args[1]), out);
    }

    static String result(Supplier<String> compute) {
        String text;
        try {
            text = compute.get();
        } catch (RuntimeException error) {
            text = "invalid";
        }
        return HexFormat.of().formatHex(text.getBytes(StandardCharsets.UTF_8));
    }
}
