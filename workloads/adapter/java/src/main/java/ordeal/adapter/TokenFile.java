package ordeal.adapter;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.SaslExtensions;
import org.apache.kafka.common.security.auth.SaslExtensionsCallback;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;

/** Supplies the OAuth token that the harness renews. Its file has the token, and then one line per SASL extension. */
public final class TokenFile implements AuthenticateCallbackHandler {
    /** The claimed lifetime only sets how often the file is read. The broker decides whether the token has expired. */
    private static final long REREAD_MS = 2000;

    private record Token(String value, Set<String> scope, long lifetimeMs, String principalName, Long startTimeMs)
        implements OAuthBearerToken {}

    @Override
    public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
        List<String> lines = Files.readAllLines(Path.of(System.getenv("ORDEAL_CLIENT_SECURITY"), "token"));
        for (Callback callback : callbacks) {
            if (callback instanceof OAuthBearerTokenCallback wanted) {
                long now = System.currentTimeMillis();
                wanted.token(new Token(lines.get(0), Set.of(), now + REREAD_MS, "ordeal", now));
            } else if (callback instanceof SaslExtensionsCallback wanted) {
                wanted.extensions(new SaslExtensions(
                    lines.stream().skip(1).map(line -> line.split("=", 2)).collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]))));
            } else {
                throw new UnsupportedCallbackException(callback);
            }
        }
    }

    @Override
    public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {}

    @Override
    public void close() {}
}
