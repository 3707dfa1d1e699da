resources:
- deployment.yaml
namespace: shop
