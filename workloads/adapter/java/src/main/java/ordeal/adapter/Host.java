package ordeal.adapter;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** One client and the thread that uses it. Its commands run in order of arrival. */
abstract class Host {
    private record Command(String name, JsonNode fields) {}

    protected final long id;
    protected final Out out;
    /** Set when a close arrives. Commands queued before it may then be skipped. */
    protected volatile boolean closing;

    private final BlockingQueue<Command> commands = new LinkedBlockingQueue<>();

    protected Host(long id, Out out) {
        this.id = id;
        this.out = out;
    }

    final void accept(String name, JsonNode fields) {
        closing |= name.equals("close");
        commands.add(new Command(name, fields));
    }

    final void start() {
        Thread thread = new Thread(this::run, "client-" + id);
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        while (true) {
            JsonNode fields = null;
            try {
                Command command = commands.take();
                fields = command.fields();
                if (command.name().equals("close")) {
                    if (fields.path("crash").asBoolean()) {
                        crash();
                    } else {
                        close(fields.path("timeout_ms").asLong());
                    }
                    out.event("closed", id);
                    return;
                }
                perform(command.name(), fields);
            } catch (InterruptedException error) {
                return; // only process shutdown interrupts this thread
            } catch (RuntimeException error) {
                out.error(fields, Errors.text(error));
            }
        }
    }

    protected abstract void perform(String name, JsonNode fields);

    /** Stops the client without notifying the brokers; by default as quickly as possible. */
    protected void crash() {
        close(0);
    }

    /** Closes the client. Every outcome has been reported when this returns. */
    protected abstract void close(long timeoutMs);
}
