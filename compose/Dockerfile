# Ordeal's wheel, Python, a shell and optionally Java. compose/make-base.sh collects them and puts this file beside them,
# so the folder it made is the whole build context and no registry is asked:
#
#   compose/make-base.sh && docker build -t ordeal build/compose
FROM scratch
ADD root.tar /
# Fails the build, rather than the first start, when a library did not come along.
RUN ["/usr/bin/ordeal-broker", "--help"]
# A new volume takes over this folder's owner.
RUN chown 1000:1000 /var/lib/ordeal
USER 1000:1000
VOLUME /var/lib/ordeal
WORKDIR /var/lib/ordeal
EXPOSE 9092 9093 9094
STOPSIGNAL SIGTERM
ENTRYPOINT ["/bin/sh", "/usr/bin/start-broker"]
