FROM registry.test/single-arm64 AS tool
RUN uname -m > /machine
FROM registry.test/base
COPY --from=tool /machine /
