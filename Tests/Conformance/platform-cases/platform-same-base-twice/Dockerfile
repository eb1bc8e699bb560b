FROM --platform=linux/amd64 registry.test/base AS amd64
RUN uname -m > /machine
FROM --platform=linux/arm64 registry.test/base AS arm64
RUN uname -m > /machine
FROM registry.test/base
RUN uname -m > /machine
COPY --from=amd64 /machine /platform /of-amd64/
COPY --from=arm64 /machine /platform /of-arm64/
