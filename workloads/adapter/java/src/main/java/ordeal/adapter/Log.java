package ordeal.adapter;

import java.util.Arrays;
import java.util.Date;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.slf4j.helpers.MarkerIgnoringBase;
import org.slf4j.helpers.MessageFormatter;

/**
 * Receives the library's log. Errors go to standard error. Three messages from a producer's network thread are
 * inspected for the objects that they carry (see Refusals), without formatting them. Messages of an unexpected shape
 * are ignored.
 */
public final class Log extends MarkerIgnoringBase {
    private static final long serialVersionUID = 1L;
    private static final String OF_PRODUCERS = "kafka-producer-network-thread | ";

    private final boolean network;
    private final boolean identity;

    public Log(String name) {
        this.name = name;
        network = name.endsWith(".NetworkClient");
        identity = name.endsWith(".TransactionManager");
    }

    private static String client() {
        String thread = Thread.currentThread().getName();
        return thread.startsWith(OF_PRODUCERS) ? thread.substring(OF_PRODUCERS.length()) : null;
    }

    /** Handles a logged request (api, header, timeout, node, request) or response (api, node, header, response). */
    private void exchanged(Object[] arguments) {
        String client = client();
        if (client == null || arguments.length < 4) {
            return;
        }
        Object last = arguments[arguments.length - 1];
        if (last instanceof ProduceRequest request && arguments[1] instanceof RequestHeader header) {
            Refusals.of(client).sending(header.correlationId(), request);
        } else if (last instanceof ProduceResponse response && arguments[2] instanceof RequestHeader header) {
            Refusals.of(client).received(header.correlationId(), String.valueOf(arguments[1]), response);
        }
    }

    private void identified(String format, Object[] arguments) {
        String client = client();
        boolean set = format.contains("ProducerId set to {} with epoch {}") && arguments.length == 2;
        if (client != null && set && arguments[0] instanceof Long id && arguments[1] instanceof Short epoch) {
            Refusals.of(client).identity(id, epoch);
        }
    }

    private void print(String text, Throwable error) {
        System.err.println(new Date() + " [" + Thread.currentThread().getName() + "] ERROR " + name + " " + text);
        if (error != null) {
            error.printStackTrace();
        }
    }

    @Override
    public boolean isTraceEnabled() {
        return false;
    }

    @Override
    public boolean isDebugEnabled() {
        return network && client() != null;
    }

    @Override
    public boolean isInfoEnabled() {
        return identity;
    }

    @Override
    public boolean isWarnEnabled() {
        return false;
    }

    @Override
    public boolean isErrorEnabled() {
        return true;
    }

    @Override
    public void debug(String format, Object... arguments) {
        if (network) {
            exchanged(arguments);
        }
    }

    @Override
    public void info(String format, Object one, Object other) {
        if (identity) {
            identified(format, new Object[] {one, other});
        }
    }

    @Override
    public void info(String format, Object... arguments) {
        if (identity) {
            identified(format, arguments);
        }
    }

    @Override
    public void error(String text) {
        print(text, null);
    }

    @Override
    public void error(String format, Object one) {
        error(format, new Object[] {one});
    }

    @Override
    public void error(String format, Object one, Object other) {
        error(format, new Object[] {one, other});
    }

    @Override
    public void error(String format, Object... arguments) {
        var formatted = MessageFormatter.arrayFormat(format, Arrays.copyOf(arguments, arguments.length));
        print(formatted.getMessage(), formatted.getThrowable());
    }

    @Override
    public void error(String text, Throwable error) {
        print(text, error);
    }

    @Override
    public void trace(String text) {}

    @Override
    public void trace(String format, Object one) {}

    @Override
    public void trace(String format, Object one, Object other) {}

    @Override
    public void trace(String format, Object... arguments) {}

    @Override
    public void trace(String text, Throwable error) {}

    @Override
    public void debug(String text) {}

    @Override
    public void debug(String format, Object one) {}

    @Override
    public void debug(String format, Object one, Object other) {}

    @Override
    public void debug(String text, Throwable error) {}

    @Override
    public void info(String text) {}

    @Override
    public void info(String format, Object one) {}

    @Override
    public void info(String text, Throwable error) {}

    @Override
    public void warn(String text) {}

    @Override
    public void warn(String format, Object one) {}

    @Override
    public void warn(String format, Object... arguments) {}

    @Override
    public void warn(String format, Object one, Object other) {}

    @Override
    public void warn(String text, Throwable error) {}
}
