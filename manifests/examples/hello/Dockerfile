FROM scratch
COPY hello /hello
USER 65532
ENTRYPOINT ["/hello"]
