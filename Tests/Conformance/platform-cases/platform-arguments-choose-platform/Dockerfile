FROM --platform=$BUILDPLATFORM registry.test/base AS build
ARG BUILDPLATFORM BUILDARCH TARGETARCH
RUN echo "$BUILDPLATFORM $TARGETARCH $(uname -m)" > /out
FROM scratch
COPY --from=build /out /platform /
