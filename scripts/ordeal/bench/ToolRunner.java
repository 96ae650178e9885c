import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Runs programs one after another in this JVM, so that a later run uses the code that was compiled during earlier ones.
 *
 * <p>Each input line has an output file, a main class and its arguments, separated by tabs. The file appears when the program has returned.
 */
public class ToolRunner {
    public static void main(String[] unused) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] fields = line.split("\t");
            Path partial = Path.of(fields[0] + ".partial");
            try (PrintStream output = new PrintStream(partial.toFile())) {
                System.setOut(output);
                Object arguments = Arrays.copyOfRange(fields, 2, fields.length);
                Class.forName(fields[1]).getMethod("main", String[].class).invoke(null, arguments);
            }
            Files.move(partial, Path.of(fields[0]));
        }
    }
}
