import ordeal.junit.Options;

/** Starts a cluster, and waits to be killed. */
public class Abandon {
  public static void main(String[] arguments) throws InterruptedException {
    System.out.println(new Options().nodes(2).start().bootstrapServers());
    Thread.sleep(Long.MAX_VALUE);
  }
}
