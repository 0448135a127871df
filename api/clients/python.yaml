# Without this, the generator leaves out the responses with labels and packing slips.
content_type_overrides:
  application/pdf: application/octet-stream
  application/xml: application/octet-stream
