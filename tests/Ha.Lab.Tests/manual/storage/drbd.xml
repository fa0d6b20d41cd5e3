<configuration>
  <resources>
    <primitive id="power" class="stonith" type="fence_lab">
      <instance_attributes id="p"><nvpair id="p1" name="pcmk_host_list" value="n1 n2"/></instance_attributes>
    </primitive>
    <clone id="drbd-clone">
      <meta_attributes id="c">
        <nvpair id="c1" name="promotable" value="true"/>
        <nvpair id="c2" name="notify" value="true"/>
      </meta_attributes>
      <primitive id="drbd" class="ocf" provider="linbit" type="drbd">
        <instance_attributes id="d"><nvpair id="d1" name="drbd_resource" value="r0"/></instance_attributes>
        <operations>
          <op id="d2" name="monitor" interval="120s" role="Master"/>
          <op id="d3" name="monitor" interval="130s" role="Slave"/>
        </operations>
      </primitive>
    </clone>
    <primitive id="data" class="ocf" provider="heartbeat" type="Filesystem">
      <instance_attributes id="f">
        <nvpair id="f1" name="device" value="/dev/drbd0"/>
        <nvpair id="f2" name="directory" value="/srv/data"/>
        <nvpair id="f3" name="fstype" value="ext4"/>
      </instance_attributes>
      <operations><op id="f4" name="monitor" interval="200s"/></operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="first" rsc="drbd-clone" role="Master" node="n1" score="20000"/>
    <rsc_colocation id="together" rsc="data" with-rsc="drbd-clone" with-rsc-role="Master" score="INFINITY"/>
    <rsc_order id="after" first="drbd-clone" first-action="promote" then="data" then-action="start"/>
  </constraints>
  <op_defaults><meta_attributes id="o"><nvpair id="o1" name="timeout" value="600s"/></meta_attributes></op_defaults>
</configuration>
