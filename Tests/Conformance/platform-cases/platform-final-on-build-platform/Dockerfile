FROM --platform=$BUILDPLATFORM registry.test/base
RUN uname -m > /machine
