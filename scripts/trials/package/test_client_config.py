"""--client-config logs in with the files that the Java client and librdkafka accept."""

import shutil
import subprocess
from pathlib import Path

import pytest
from pki import openssl

from ordeal import Broker, OrdealError, credentials
from ordeal.kafka import admin
from ordeal.kafka.security import LOGIN_MODULES

LOGIN = (
    f'security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config={LOGIN_MODULES["PLAIN"]} required username="a" password="pw";\n'
)
JAVA = LOGIN + "ssl.truststore.location=ca.pem\n"
PROVIDER = "config.providers=p\nconfig.providers.p.class=org.apache.kafka.common.config.provider.{}ConfigProvider\n"
KEYSTORE = JAVA + "ssl.keystore.location=client.jks\nssl.keystore.password=changeit\n"
FORMS = {
    "JKS": LOGIN + "ssl.truststore.location=client.jks\nssl.truststore.password=changeit\n",
    "JKS without its password": LOGIN + "ssl.truststore.location=client.jks\n",
    "JKS key": KEYSTORE + "ssl.key.password=another\n",
    "RC2": LOGIN + "ssl.truststore.location=old.p12\nssl.truststore.password=changeit\n",
    "file": JAVA.replace('"pw"', '"${p:secrets:password}"') + PROVIDER.format("File"),
    "variable": JAVA.replace('"pw"', '"${p:PASSWORD}"') + PROVIDER.format("EnvVar") + "# ${p:ABSENT}\n",
    "repeated key": "security.protocol=SSL\n" + JAVA,
    "both clients": JAVA + "ssl.ca.location=ca.pem\n",
    "parts of both clients": LOGIN + "ssl.ca.location=ca.pem\n",
    "directory": "security.protocol=SASL_SSL\nsasl.mechanisms=PLAIN\nsasl.username=a\nsasl.password=pw\nssl.ca.location=.\n",
    "CR": JAVA.replace("\n", "\r"),
}


@pytest.fixture(scope="module")
def log_in(tmp_path_factory):
    def with_file(text, encoding="utf-8"):
        with pytest.MonkeyPatch.context() as patch:
            patch.chdir(home)
            patch.setenv("PASSWORD", "pw")
            Path("client.properties").write_bytes(text.encode(encoding))
            login = credentials.of_client_config("client.properties")
        return admin.discover_brokers(admin.endpoints(broker.bootstrap), login.client.dial)

    home = tmp_path_factory.mktemp("stores")
    with Broker(tls=True, users={"a": "pw"}) as broker:
        shutil.copy(broker.librdkafka_config["ssl.ca.location"], home)
        (home / "secrets").write_text("password=pw\n")
        openssl("rehash", home)
        openssl("pkcs12", "-export", "-legacy", "-nokeys", "-in", home / "ca.pem", "-out", home / "old.p12", "-passout", "pass:changeit")
        for action in ("-importcert -noprompt -alias ca -file ca.pem", "-genkeypair -keyalg EC -dname CN=a -keypass another"):
            subprocess.run(f"keytool {action} -keystore client.jks -storetype JKS -storepass changeit".split(), cwd=home, check=True)
        (home / "short.jks").write_bytes((home / "client.jks").read_bytes()[:-100])
        yield with_file


@pytest.mark.parametrize("form", FORMS)
def test_it_logs_in(log_in, form):
    assert log_in(FORMS[form]) and log_in(FORMS[form], "utf-16")


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        (KEYSTORE, "client.jks: the private key has another password"),
        (FORMS["JKS"].replace("changeit", "wrong"), "client.jks: the password is wrong"),
        (LOGIN + "ssl.truststore.location=short.jks\n", "short.jks: an entry is corrupt"),
        (FORMS["variable"].replace("PASSWORD", "ABSENT"), "ABSENT is not set"),
        (FORMS["file"].replace(":password", ":absent"), "secrets has no key 'absent'"),
    ],
    ids=range(5),
)
def test_an_unusable_file_is_named(log_in, text, cause):
    with pytest.raises(OrdealError, match=cause):
        log_in(text)
