FROM --platform=linux/arm64 registry.test/single-arm64
RUN uname -m > /machine
