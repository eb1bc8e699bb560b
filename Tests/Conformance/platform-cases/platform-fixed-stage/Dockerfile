FROM --platform=linux/arm64 registry.test/base AS fixed
ARG TARGETPLATFORM
RUN echo "$(uname -m) for $TARGETPLATFORM" > /fixed
FROM fixed AS child
RUN uname -m > /child
FROM --platform=$TARGETPLATFORM registry.test/base
COPY --from=child /fixed /child /
RUN uname -m > /own
