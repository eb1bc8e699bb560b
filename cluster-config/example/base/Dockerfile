FROM scratch
ARG TARGETARCH BUILDARCH
# Empty for the host's own architecture.
ARG FOREIGN=${TARGETARCH#$BUILDARCH}
COPY --chmod=755 ${FOREIGN:+foreign/$FOREIGN/}busybox /bin/busybox
COPY passwd group /etc/
RUN ["/bin/busybox", "sh", "-euc", "for name in $(/bin/busybox --list); do [ $name = busybox ] || /bin/busybox ln -s busybox /bin/$name; done"]
RUN mkdir -p /srv /var/lib/harbour && mkdir -m 1777 /tmp && chown harbour:harbour /var/lib/harbour
ENV PATH=/srv/bin:/bin
WORKDIR /srv
