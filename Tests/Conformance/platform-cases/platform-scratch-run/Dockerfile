FROM scratch
COPY --from=registry.test/base / /
RUN uname -m > /machine
