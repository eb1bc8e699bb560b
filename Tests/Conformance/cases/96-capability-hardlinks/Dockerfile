FROM base AS tools
ADD tools.tar /opt/
RUN touch /opt/single && ln /opt/single /opt/linked

FROM tools
COPY --from=tools /opt /copied
