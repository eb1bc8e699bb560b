FROM registry.test/base
ARG TARGETPLATFORM
RUN echo "$TARGETPLATFORM $(uname -m)" > /out
